import json, os

def sync_directory():
    directory = os.open(".", os.O_RDONLY)
    try:
        os.fsync(directory)
    finally:
        os.close(directory)

def load():
    sync_directory()  # the previous process may have died before its own sync
    if not os.path.exists("db.json"):
        return {}
    with open("db.json") as file:
        return json.load(file)

def save(data):
    with open("db.json.tmp", "w") as file:
        json.dump(data, file)
        file.flush()
        os.fsync(file.fileno())
    os.rename("db.json.tmp", "db.json")
    sync_directory()
