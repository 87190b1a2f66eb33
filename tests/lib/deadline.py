"""The one time limit of the tests."""

import cluster as deploy

# For everything that must succeed. It only ends a test that hangs, so it is far above what a busy machine needs.
DEADLINE = 120


def wait_for(what, check, limit=DEADLINE):
    """The first true result of check(). After `limit`, raises a ClusterError that names `what`."""
    return deploy.wait_for(what, check, limit)
