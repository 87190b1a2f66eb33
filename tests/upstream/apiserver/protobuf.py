"""Protobuf bodies without a schema: upstream encodes the object in a dry run, and what the server has set is cut out."""

from tests.lib.protobuf import varint

CONTENT_TYPE = "application/vnd.kubernetes.protobuf"
MAGIC = b"k8s\0"
RAW, METADATA, POD_STATUS = 2, 1, 3  # fields of the envelope, of every object, and of a Pod
# Of ObjectMeta: namespace, uid, resourceVersion, generation, creationTimestamp, managedFields.
SET_BY_SERVER = {3, 5, 6, 7, 8, 17}


def read_varint(data, at):
    value = shift = 0
    while data[at] & 0x80:
        value, shift, at = value | (data[at] & 0x7f) << shift, shift + 7, at + 1
    return value | data[at] << shift, at + 1


def rewrite(message, change):
    """`change(number, content)` returns the new content of a field, None to drop it. Varints have the content b""."""
    out, at = b"", 0
    while at < len(message):
        start = at
        tag, at = read_varint(message, at)
        value, at = read_varint(message, at)
        size = value if tag & 7 == 2 else 0
        content, at = change(tag >> 3, message[at:at + size]), at + size
        if content is not None:
            out += varint(tag) + varint(len(content)) + content if tag & 7 == 2 else message[start:at]
    return out


def encode(upstream, kind, thing):
    """None where upstream has no protobuf for the kind, or rejects the object."""
    metadata = {**thing["metadata"], "namespace": "plain"}
    response = upstream.request("POST", kind.collection("plain") + "?dryRun=All", {**thing, "metadata": metadata},
                                headers=[("Accept", CONTENT_TYPE)])
    if not response.ok:
        return None

    def strip(number, content):
        if number == METADATA:
            return rewrite(content, lambda field, value: None if field in SET_BY_SERVER else value)
        return None if (kind.kind, number) == ("Pod", POD_STATUS) else content
    envelope = response.raw[len(MAGIC):]
    return MAGIC + rewrite(envelope, lambda number, content: rewrite(content, strip) if number == RAW else content)
