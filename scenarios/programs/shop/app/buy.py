"""The load: places 12 orders, and repeats each until the shop has accepted it."""
import http.client
import time

for order in range(12):
    while True:
        try:
            api = http.client.HTTPConnection("api", 8000, timeout=1)
            api.request("PUT", f"/orders/{order}")
            if api.getresponse().status == 204:
                break
        except (OSError, http.client.HTTPException) as error:
            print("order", order, "will be retried:", error)
        time.sleep(0.3)
    time.sleep(0.3)
