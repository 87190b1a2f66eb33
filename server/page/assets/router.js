// Addresses of the views: #/, #/search?q=web, #/pods?namespace=dev, #/pods/web?namespace=dev.

// {path: ["pods", "web"], query: {namespace: "dev"}}
export function currentRoute() {
  const [, path = "", query = ""] = location.hash.match(/^#\/([^?]*)\??(.*)$/) ?? [];
  return { path: path.split("/").filter(Boolean), query: Object.fromEntries(new URLSearchParams(query)) };
}

export function href(path, query = {}) {
  const parameters = String(new URLSearchParams(Object.entries(query).filter(([, value]) => value)));
  return `#/${path.map(encodeURIComponent).join("/")}${parameters && `?${parameters}`}`;
}

export function navigate(path, query) {
  location.hash = href(path, query);
}
