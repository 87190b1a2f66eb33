// Building and updating the document. Strings always become text nodes, never markup.

export const $ = (id) => document.getElementById(id);

const isPresent = (value) => value !== undefined && value !== null && value !== false && value !== "";

// h("a", {href}, "text", [more]). Absent attributes and children are skipped; an attribute that is true is set empty.
export function h(tag, attributes = {}, ...children) {
  const node = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (isPresent(value)) node.setAttribute(name, value === true ? "" : value);
  }
  node.append(...children.flat(Infinity).filter(isPresent));
  return node;
}

// Gives `parent` these children, reusing those that it has, so that focus, selected text and scroll positions survive a
// refresh and a screen reader announces only what changed. Elements that can move need a data-key attribute.
export function render(parent, ...children) {
  const wanted = children.flat(Infinity).filter(isPresent).map((child) => (child instanceof Node ? child : new Text(child)));
  const identities = (nodes) => nodes.map((node, i) => `${node.nodeName} ${node.dataset?.key ?? i}`);
  const current = [...parent.childNodes];
  const reusable = new Map(identities(current).map((identity, i) => [identity, current[i]]));
  const nodes = identities(wanted).map((identity, i) => {
    const old = reusable.get(identity);
    reusable.delete(identity);
    return old ? update(old, wanted[i]) : wanted[i];
  });
  const kept = new Set(nodes);
  for (const node of current) if (!kept.has(node)) node.remove();
  nodes.forEach((node, i) => node === parent.childNodes[i] || parent.insertBefore(node, parent.childNodes[i] ?? null));
}

function update(node, model) {
  if (node instanceof Text) {
    if (node.data !== model.data) node.data = model.data;
    return node;
  }
  for (const name of node.getAttributeNames()) {
    if (!model.hasAttribute(name) && name !== "open") node.removeAttribute(name); // the user opens a <details>
  }
  for (const { name, value } of model.attributes) {
    if (node.getAttribute(name) !== value) node.setAttribute(name, value);
  }
  render(node, ...model.childNodes);
  return node;
}
