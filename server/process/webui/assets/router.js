// Addresses of the views: #/, #/search?q=web, #/pods, #/pods/dev/web, #/nodes/n1. Each may have ?namespace=dev, which is
// the filter that the user has chosen.

function decoded(segment) {
  try {
    return decodeURIComponent(segment);
  } catch {
    return segment;
  }
}

// {path: ["pods", "dev", "web"], query: {namespace: "dev"}}
export function currentRoute() {
  const [, path = "", query = ""] = location.hash.match(/^#\/([^?]*)\??(.*)$/) ?? [];
  return { path: path.split("/").filter(Boolean).map(decoded), query: Object.fromEntries(new URLSearchParams(query)) };
}

export function href(path, query = {}) {
  const parameters = String(new URLSearchParams(Object.entries(query).filter(([, value]) => value)));
  return `#/${path.map(encodeURIComponent).join("/")}${parameters && `?${parameters}`}`;
}

export function navigate(path, query) {
  location.hash = href(path, query);
}
