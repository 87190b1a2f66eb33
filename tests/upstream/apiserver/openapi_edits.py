"""Edits of built-in objects, drawn from the OpenAPI schemas that kube-apiserver publishes."""

import functools

from tests.lib.field_history import dropped_by

SCALARS = {"boolean": [True, False, False], "integer": [0, 0, 1, 2], "number": [0, 1], "string": ["", "x", "y"]}
BY_TYPE_NAME = {"Quantity": ["0", "1", "500m"], "IntOrString": [0, 1, "x"], "Time": ["2030-01-01T00:00:00Z"],
                "MicroTime": ["2030-01-01T00:00:00.000000Z"]}
KEYS = ("a", "b")


@functools.cache
def definitions(server, api_version):
    root = "apis" if "/" in api_version else "api"
    schemas = server.request("GET", f"/openapi/v3/{root}/{api_version}").json["components"]["schemas"]
    # Pintle keeps what this release drops, so those fields are not generated.
    for field in dropped_by(server.minor):
        for name, schema in schemas.items():
            if name.rpartition(".")[2] == field.type_name:
                schema["properties"].pop(field.name, None)
    return schemas


class Drawer:
    def __init__(self, chance, server, kind):
        self.chance, self.definitions = chance, definitions(server, kind.api_version)
        group, _, version = kind.api_version.rpartition("/")
        self.root = next(each for each in self.definitions.values() if {
            "group": group, "version": version, "kind": kind.kind} in each.get("x-kubernetes-group-version-kind", ()))

    def resolve(self, schema):
        """(type name, schema)"""
        name = schema.get("allOf", [schema])[0].get("$ref", "").rpartition("/")[2]
        return name.rpartition(".")[2], self.definitions.get(name, schema)

    def value(self, schema):
        """A small one: what is required, and perhaps one more field."""
        name, schema = self.resolve(schema)
        if name in BY_TYPE_NAME:
            return self.chance.choice(BY_TYPE_NAME[name])
        if schema.get("format") == "byte":
            return self.chance.choice(["", "MQ=="])
        if schema.get("type") in SCALARS:
            return self.chance.choice(schema.get("enum") or SCALARS[schema["type"]])
        if "items" in schema:
            return [self.value(schema["items"]) for _ in range(self.chance.choice([0, 1, 1, 2]))]
        if "additionalProperties" in schema:
            keys = self.chance.sample(KEYS, self.chance.randint(0, 2))
            return {key: self.value(schema["additionalProperties"]) for key in keys}
        fields = schema.get("properties", {})
        more = self.chance.sample(sorted(fields), min(len(fields), self.chance.randint(0, 2)))
        return {key: self.value(fields[key]) for key in dict.fromkeys([*schema.get("required", ()), *more])}

    def edit(self, body, is_status):
        """(path, value), somewhere in `body`."""
        fields = self.root["properties"]
        top = [key for key in fields if key not in ("apiVersion", "kind", "metadata") and (key == "status") == is_status]
        if not top:
            return "metadata.labels.a", "1"
        path = [self.chance.choice(top)]
        schema, present = fields[path[0]], body.get(path[0], {})
        while True:
            resolved = self.resolve(schema)[1]
            below = {key: each for key, each in resolved.get("properties", {}).items() if key != "metadata"}
            if "items" in resolved and present and isinstance(present[0], dict):
                key, schema, present = "0", resolved["items"], present[0]
            elif below and (present or len(path) == 1):
                nested = [key for key in below if isinstance(present.get(key), (dict, list))]
                key = self.chance.choice(nested if nested and self.chance.random() < 0.55 else sorted(below))
                schema, present = below[key], present.get(key)
            else:
                return ".".join(path), self.value(schema)
            path.append(key)
