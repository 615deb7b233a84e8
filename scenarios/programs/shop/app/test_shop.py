"""The final checks. They run after the faults have ended."""
from shop import transaction


def rows(query):
    with transaction() as sql:
        sql.execute(query)
        return [row[0] for row in sql]


def test_no_order_is_charged_twice():
    assert rows("select id from charges group by id having count(*) > 1") == []


def test_every_order_is_shipped():
    assert rows("select generate_series(0, 11) except select id from shipments") == []
