"""The values that the JSON gateway takes, beside etcd 3.4 and 3.5, which read JSON with different libraries."""

import json
import os
import signal
import unittest

from tests.lib import http1
from tests.lib.member import Member
from tests.lib.processes import fetch_etcd, main, temporary_directory


def ranged(*fields):
    return [("kv/range", '{"key":"YQ==","range_end":"ZA==",' + each + "}") for each in fields]


def put(*values):
    """Returns the stored value too."""
    return [("kv/txn", '{"success":[{"request_put":{"key":"cA==","value":' + each + '}},{"request_range":{"key":"cA=="}}]}')
            for each in values]


def compared(*fields):
    return [("kv/txn", '{"compare":[{"key":"eA==",' + each + '}],"success":[{"request_put":{"key":"cQ=="}}]}') for each in fields]


def txn(*bodies):
    return [("kv/txn", each) for each in bodies]


def nested(depth):
    return '{"success":[{"request_txn":' * depth + "{}" + "}]}" * depth


# Each gets the response of an etcd that takes it.
TAKEN = [
    *ranged(*('"sort_order":' + each for each in ('"DESCEND"', "2", "2.0", "2e0", "null", r'"\u0044ESCEND"'))),
    *ranged(*('"limit":' + each for each in (
        "1", '"1"', "1.0", '"1.0"', "1e0", '"1E+0"', "20e-1", "0.2e1", '" 1"', '"1 "', r'"\u0031"', "-1", '"-0"', "1e18", "null",
        "9223372036854775807", '"-9223372036854775808"'))),
    *ranged('"countOnly":true', '"count_only":false', '"count_only":null', '"CountOnly":true', '"":1', '"x":1,"x":2',
            '"x":' + "[" * 100 + "]" * 100, '"limit":1,"limit":1', '"keys_only":true,"keysOnly":true', ' "limit" :\n1\t'),
    *put('"YQ=="', '"YQ"', '"YR=="', '"YR"', r'"YQ==\n"', r'"Y\r\nQ=="', '"+/8="', '"-_8="', '"-_8"', '""', "null",
         "[97, 255]", "[]", r'"\u0059Q=="'),
    *compared('"result":"GREATER"', '"result":3', '"target":"CREATE","createRevision":"0"', '"target":"MOD","version":0',
              '"version":5,"mod_revision":null', '"version":"0","mod_revision":0,"value":""', '"note":1'),
    *txn("", " ", "null", "{} {}", "{}x", '{"compare":null,"failure":[]}', nested(30)),
    *(("lease/timetolive", '{"ID":' + each + "}") for each in ("9007199254740993", "9007199254740993.0", "9.007199254740993e15")),
    *(("lease/keepalive", each) for each in ("", '{"ID":5}{"ID":6}', '{"ID":5}\n{"ID":6} x')),
]
# Every etcd rejects these too.
INVALID = [
    *ranged(*('"sort_order":' + each for each in ("2.5", "4294967298", "true", "[2]", "{}"))),
    *ranged(*('"limit":' + each for each in (
        "1.5", '"1.5"', '"+1"', '"01"', '"0x1"', '""', '"NaN"', "9223372036854775808", '"9223372036854775808"', "1e19",
        "1e400", "true", "[1]", "1.0000000000000000001"))),
    *ranged(*('"count_only":' + each for each in ('"true"', "1", '""', "[true]"))),
    *put('"YQ="', '"YQ==="', '"Y"', '"YQ== "', '"Y Q=="', '"+_8="', '"YQ==YQ=="', '"YQ.."', "[256]", '["a"]', "97", "{}"),
    *txn("[]", '""', "0", "\ufeff{}", '{"a":1,}', '{"a":01}', '{"compare":{}}', '{"compare":[5]}', '{"compare":[[]]}',
         '{"success":[{"request_put":[]}]}'),
    ("maintenance/alarm", '{"memberID":-1}'), ("auth/role/add", '{"name":5}'),
]
# Some etcd runs these with a value of its own choice, drops a part of them, or crashes. The error names the place.
AMBIGUOUS = {
    "sort_order": ranged(*('"sort_order":' + each for each in ('"descend"', '"2"', '""', "7", "-1"))),
    "limit": ranged('"limit":"1,2"', '"limit":"null"', '"limit":1,"limit":2', '"limit":1,"limit":null'),
    "range_end": ranged('"rangeEnd":"Yw=="'),
    "result": compared('"result":"NOTEQUAL"', '"result":"greater"', '"result":"3"', '"result":4'),
    "Result": compared('"Result":"GREATER"'),
    "target": compared('"target":"mod"', '"target":5', '"target":"MOD","version":5', '"value":"MQ=="',
                       '"target_union":{"version":5}'),
    "mod_revision": compared('"version":5,"mod_revision":0'),
    "Compare": txn('{"Compare":[{"key":"eA==","version":7}],"success":[{"request_put":{"key":"cQ=="}}]}'),
    "reslut": compared('"reslut":"GREATER"'),
    "compares": txn('{"compares":[{"key":"eA==","version":7}],"success":[{"request_put":{"key":"cQ=="}}]}'),
    "compare": txn('{"compare":[null]}'),
    "success": txn('{"success":[null]}'),
    "request_range": txn('{"success":[{"request_put":{"key":"cQ=="},"request_range":{"key":"YQ=="}}]}'),
    "value": put("[97,null]"),
    "permType": [("auth/role/grant", '{"name":"r","perm":{"permType":"write","key":"YQ=="}}')],
    "action": [("maintenance/alarm", '{"action":"deactivate"}'), ("maintenance/downgrade", '{"action":"enable"}')],
    "filters": [("watch", '{"create_request":{"key":"YQ==","filters":[' + each + "]}}") for each in ('"noput"', "2", "null")],
    "token": [("lease/keepalive", '{"ID":5},{"ID":6}')],
    "JSON": [("auth/role/add", r'{"name":"\ud800"}')],
}


def without_revisions(value):
    return {name: item for name, item in value.items() if name not in ("header", "create_revision", "mod_revision", "version")}


def send(member, path, body):
    return http1.request("POST", f"{member.client_url}/v3/{path}", body.encode())


def content_of(response):
    return [json.loads(line, object_hook=without_revisions) for line in response.text.splitlines()]


class GatewayValues(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        directory = temporary_directory(cls.addClassCleanup)
        cls.pintle, *cls.etcds = members = [Member(directory, name) for name in ("pintle", "3.4", "3.5")]
        for member in members:
            cls.addClassCleanup(member.stop, signal.SIGKILL)
        cls.pintle.start()
        for etcd in cls.etcds:
            etcd.start(program=os.path.join(fetch_etcd(etcd.name), "etcd"))
        for member in members:
            for key in "abc":
                member.gateway.put(key, "1")

    def test_what_some_etcd_takes_has_the_same_meaning(self):
        for path, body in TAKEN:
            with self.subTest(body=body[:200]):
                ours, *theirs = (send(member, path, body) for member in (self.pintle, *self.etcds))
                self.assertEqual(ours.status, 200, ours.text)
                self.assertIn(content_of(ours), [content_of(each) for each in theirs if each.status == 200])

    def test_what_every_etcd_rejects_is_rejected(self):
        for path, body in INVALID:
            with self.subTest(body=body):
                self.assertEqual([send(member, path, body).status for member in (self.pintle, *self.etcds)], [400] * 3)

    def test_no_value_is_guessed(self):
        revision = self.pintle.gateway.must("maintenance/status")["header"]["revision"]
        for word, requests in AMBIGUOUS.items():
            for path, body in requests:
                with self.subTest(body=body):
                    response = send(self.pintle, path, body)
                    self.assertEqual((response.status, response.json.get("code")), (400, 3))
                    self.assertIn(word, response.json["message"])
        self.assertEqual(self.pintle.gateway.must("maintenance/status")["header"]["revision"], revision)


if __name__ == "__main__":
    main()
