"""The rules for tests that are written in Python: tests/lib/README.md has their reasons."""

import ast
import re

# What tests/lib does for all tests, by the end of the called name.
LIBRARY_CALLS = {
    "HTTPConnection": "http1", "HTTPSConnection": "http1", "urlopen": "http1", "build_opener": "http1", "http_get": "http1",
    "SSLContext": "pki", "create_default_context": "pki", "_create_unverified_context": "pki"}
LIMIT_NAMES = re.compile(r"timeout|seconds|limit|patience|deadline")
# Functions that take a time limit by position.
LIMIT_POSITIONS = {"wait": 0, "join": 0, "result": 0, "settimeout": 0, "create_connection": 1, "wait_for": 2, "select": 3}
LIMIT_FLAG = re.compile(r"--((command-|dial-|request-)?timeout|max-time)[= ]\d")


def is_python(path, text):
    return path.endswith(".py") or re.match(r"#!.*python", text) is not None


def is_number(node):
    return isinstance(node, ast.Constant) and type(node.value) in (int, float) and node.value > 0


def called_name(call):
    return getattr(call.func, "attr", None) or getattr(call.func, "id", "")


def has_literal_limit(node):
    if isinstance(node, ast.Call):
        position = LIMIT_POSITIONS.get(called_name(node))
        return (position is not None and any(map(is_number, node.args[position:position + 1]))
                or any(LIMIT_NAMES.fullmatch(word.arg or "") and is_number(word.value) for word in node.keywords))
    if isinstance(node, ast.FunctionDef):
        defaults = [*zip(reversed(node.args.args), reversed(node.args.defaults)),
                    *zip(node.args.kwonlyargs, node.args.kw_defaults)]
        return any(LIMIT_NAMES.fullmatch(parameter.arg) and is_number(default) for parameter, default in defaults)
    if isinstance(node, ast.BinOp):  # time.monotonic() + 30
        return (isinstance(node.op, ast.Add) and isinstance(node.left, ast.Call) and called_name(node.left) == "monotonic"
                and is_number(node.right))
    return isinstance(node, ast.Constant) and isinstance(node.value, str) and LIMIT_FLAG.search(node.value) is not None


def complaint_about(path, node):
    if isinstance(node, ast.Attribute) and ast.unparse(node) == "sys.path":
        return "sys.path: import by package, and run the file with tests/python"
    if not path.startswith("tests/"):
        return None
    if has_literal_limit(node) and path != "tests/tidy/tidy_test.py":  # it quotes such limits
        return "a literal time limit: use DEADLINE (tests/lib/deadline.py), or name a limit that is the test's subject"
    if isinstance(node, ast.ImportFrom) and re.search(r"(^|\.)test_\w+$", node.module or ""):
        return "imports a test: move what is shared into a module of its own"
    if path.startswith("tests/lib/"):
        return None
    if isinstance(node, (ast.Call, ast.ClassDef)):
        names = [called_name(node)] if isinstance(node, ast.Call) else [ast.unparse(base).split(".")[-1] for base in node.bases]
        for name in set(names) & set(LIBRARY_CALLS):
            return f"{name}: use tests/lib/{LIBRARY_CALLS[name]}.py"
    return None


def check_python(path, text):
    if not is_python(path, text):
        return []
    found = ((node, complaint_about(path, node)) for node in ast.walk(ast.parse(text)))
    return [f"{path}:{node.lineno}: {complaint}" for node, complaint in found if complaint]
