// The commands that show who deleted an object, and that bring it back.
import { h } from "/page/dom.js";
import { note } from "/page/widgets.js";

// The address may come from anybody's link. Quotes protect against the shell, but not against a word that is taken for a
// flag, or against characters that hide a part of the command.
const TYPE = /^[a-z][a-z0-9.-]*$/;
const NAMESPACE = /^[a-z0-9][a-z0-9-]*$/;
const NAME = /^(?!\.\.?$)(?:[^\p{C}\p{Z}\p{DI}/%]| )+$/u;

export const canExist = ({ type, namespace, name }) => TYPE.test(type) && (!namespace || NAMESPACE.test(namespace)) && NAME.test(name);

// A backslash goes outside the quotes, because fish interprets it inside them.
const shellWord = (text) => (/^[\w./:@-]+$/.test(text) ? text : `'${text.replace(/['\\]/g, "'\\$&'")}'`);

// The object must pass canExist. Its `type` is as kubectl takes it, and a cluster-scoped one has no `namespace`.
export const command = (program, { type, namespace, name }) =>
  h("pre", { class: "command" }, h("code", {}, `${program} ${shellWord(`${type}/${name}`)}`, namespace && ` -n ${namespace}`));

export const recoveryAdvice = (object) => [
  h("p", {}, "If it was deleted, run this on a member's machine to see who did it:"),
  command("pintle history", object),
  h("p", {}, "This command prints a plan, and brings it back, unless a controller replaces it, as with a Deployment's pods:"),
  command("pintle undo", object),
  note("Without an archive, the history names no users, and ends at the last compaction."),
];
