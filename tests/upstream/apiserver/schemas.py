"""Generated CRD schemas, and values for them."""

import copy

NAMES = ("a", "b", "c", "d")
SCALARS = {"string": ["", "x", "y", "long"], "integer": [0, 1, 2, 7], "number": [0, 1, 0.5, 2.5], "boolean": [True, False]}
FORMATS = {"date-time": ["2030-01-01T00:00:00Z", "2030-01-01"], "duration": ["1h", "3 days", "soon"], "byte": ["MQ==", "M"],
           "ipv4": ["10.0.0.1", "::1"], "uri": ["https://example.com/a", "a"], "hostname": ["example.com", "-a"]}
CONSTRAINTS = {
    "string": [{"maxLength": 1}, {"enum": ["x", "y", ""]}, {"pattern": "^[xy]*$"}, *({"format": each} for each in FORMATS)],
    "integer": [{"maximum": 2}, {"minimum": 1}, {"multipleOf": 2}, {"x-kubernetes-validations": [{"rule": "self < 5"}]}],
    "number": [{"maximum": 2}, {"x-kubernetes-validations": [{"rule": "self / 2.0 != 0.5"}]}],
    "array": [{"maxItems": 2}, {"minItems": 1}, {"x-kubernetes-validations": [{"rule": "size(self) != 3"}]}],
    "object": [{"maxProperties": 2}, {"minProperties": 1}],
}
EMBEDDED = {"apiVersion": "v1", "kind": "Thing"}


def scalar(chance):
    kind = chance.choice(list(SCALARS))
    schema = {"type": kind}
    if chance.random() < 0.15:
        schema["default"] = chance.choice(SCALARS[kind])
    return schema


def fields(chance, depth):
    return {"type": "object", "properties": {name: schema_for(chance, depth - 1)
                                             for name in chance.sample(NAMES, chance.randint(1, 3))}}


def keyed_list(chance, depth):
    item = fields(chance, depth)
    item["properties"]["name"], item["required"], keys = {"type": "string"}, ["name"], ["name"]
    if chance.random() < 0.3:
        item["properties"]["port"] = {"type": "integer", "default": 1}
        keys.append("port")
    return {"type": "array", "items": item, "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": keys}


def schema_for(chance, depth):
    shapes = [
        lambda: scalar(chance),
        lambda: {"x-kubernetes-int-or-string": True},
        lambda: {"x-kubernetes-preserve-unknown-fields": True, **chance.choice([{}, {"type": "object"}])},
        lambda: {"type": "array", "items": {"type": chance.choice(["string", "integer"])}, "x-kubernetes-list-type": "set"},
        lambda: fields(chance, depth),
        lambda: {**fields(chance, depth), **chance.choice([
            {"x-kubernetes-map-type": "atomic"}, {"x-kubernetes-preserve-unknown-fields": True}, {"default": {}},
            {"x-kubernetes-embedded-resource": True}])},
        lambda: {"type": "object", "additionalProperties": schema_for(chance, depth - 1),
                 **chance.choice([{}, {}, {"x-kubernetes-map-type": "atomic"}])},
        lambda: {"type": "array", "items": schema_for(chance, depth - 1)},
        lambda: keyed_list(chance, depth),
    ]
    schema = chance.choices(shapes, [6, 0.5, 1, 1, *([3, 2, 2, 1, 3] if depth > 0 else [0] * 5)])[0]()
    return {**schema, "nullable": True} if chance.random() < 0.08 else schema


def root_schema(chance):
    return {"type": "object", "properties": {"spec": fields(chance, 3), "status": fields(chance, 1)}}


def nodes(schema):
    yield schema
    for part in (*schema.get("properties", {}).values(), schema.get("items"), schema.get("additionalProperties")):
        if part:
            yield from nodes(part)


def changed(chance, root, keep_fields):
    """What a new release of the CRD might be: stricter, with a default, or without a field."""
    root = copy.deepcopy(root)
    for _ in range(3):
        node = chance.choice(list(nodes(root["properties"]["spec"])))
        free = [name for name in node.get("properties", {}) if name in NAMES]
        choice = chance.uniform(0.3 if keep_fields else 0, 1)
        if choice < 0.15 and len(free) > 1:
            del node["properties"][free[0]]
        elif choice < 0.3 and free:
            node["properties"]["e"] = {"type": "string", "default": "new"}
        elif choice < 0.4 and free:
            node["x-kubernetes-map-type"] = "atomic"
        elif "default" not in node and node.get("type") in CONSTRAINTS:
            node.update(chance.choice(CONSTRAINTS[node["type"]]))
    return root


def anything(chance, depth=2):
    if depth and chance.random() < 0.5:
        return {name: anything(chance, depth - 1) for name in chance.sample(NAMES, chance.randint(0, 2))}
    return chance.choice([0, "x", False, None, [1], [], 1.5])


def value_for(chance, schema):
    """Mostly valid."""
    kind = schema.get("type")
    if chance.random() < (0.2 if schema.get("nullable") else 0.01):
        return None
    if chance.random() < 0.004 or kind is None:
        return chance.choice([0, 3, "x"]) if schema.get("x-kubernetes-int-or-string") else anything(chance)
    if kind in SCALARS:
        return chance.choice(FORMATS.get(schema.get("format"), SCALARS[kind]))
    if kind == "array":
        items = [value_for(chance, schema["items"]) for _ in range(chance.randint(0, 3))]
        if "x-kubernetes-list-type" not in schema or chance.random() < 0.02:
            return items
        return list({str(item.get("name") if isinstance(item, dict) else item): item for item in items}.values())
    if "additionalProperties" in schema:
        return {name: value_for(chance, schema["additionalProperties"]) for name in chance.sample(NAMES, chance.randint(0, 2))}
    value = {name: value_for(chance, part) for name, part in schema.get("properties", {}).items()
             if name in schema.get("required", ()) or chance.random() < 0.65}
    if chance.random() < (0.6 if schema.get("x-kubernetes-preserve-unknown-fields") else 0.01):
        value["z"] = anything(chance)
    if schema.get("x-kubernetes-embedded-resource"):
        value.update(EMBEDDED, **chance.choice([{}, {"metadata": {"labels": {chance.choice(NAMES): "x"}}}]))
    return value
