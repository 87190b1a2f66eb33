"""Real Kubernetes nodes in Linux namespaces, for deploy/up --nodes (docs/local-nodes.md)."""
