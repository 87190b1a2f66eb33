// The state of an object as {level, text, detail}. "good" means that the object's spec is met, so a workload whose old
// pods are all ready while its rollout hangs is not good.

const state = (level) => (text, detail = "") => ({ level, text, detail });
const [good, warn, bad, neutral] = ["good", "warn", "bad", "neutral"].map(state);

const condition = (object, type) => object.status?.conditions?.find((each) => each.type === type) ?? {};
const isTrue = (object, type) => condition(object, type).status === "True";

export const needsAttention = ({ level }) => level === "warn" || level === "bad";

// `rollout`: the state of an unfinished rollout, or false.
function workload(object, wanted, available, rollout) {
  if (object.metadata.deletionTimestamp) return warn("Terminating");
  if ((object.status?.observedGeneration ?? 0) < object.metadata.generation) {
    return warn("Not reconciled", "The controller has not processed the latest change.");
  }
  if (isTrue(object, "ReplicaFailure")) return bad("Cannot create pods", condition(object, "ReplicaFailure").message);
  if (rollout?.level === "bad") return rollout;
  const detail = `${available} of ${wanted} replicas are available.`;
  if (wanted > 0 && available === 0) return bad("Unavailable", detail);
  if (rollout) return rollout;
  if (available < wanted) return warn("Degraded", detail);
  return wanted === 0 ? neutral("No replicas") : good("Available");
}

const updatedOf = (updated, wanted) => `${updated} of ${wanted} replicas are updated.`;

export function deployment({ object }) {
  const { replicas = 0, updatedReplicas = 0, availableReplicas = 0 } = object.status ?? {};
  const { replicas: wanted, paused } = object.spec;
  const progress = condition(object, "Progressing");
  const detail = updatedOf(updatedReplicas, wanted);
  const rollout = progress.reason === "ProgressDeadlineExceeded"
    ? bad("Rollout stuck", progress.message)
    : (updatedReplicas < wanted || replicas > updatedReplicas) && warn(paused ? "Rollout paused" : "Rolling out", detail);
  return workload(object, wanted, availableReplicas, rollout);
}

function update({ spec }, updated, wanted) {
  const text = spec.updateStrategy?.type === "OnDelete" ? "Update pending" : "Rolling out";
  return updated < wanted && warn(text, updatedOf(updated, wanted));
}

export function statefulSet({ object }) {
  const { updatedReplicas = 0, availableReplicas = 0, currentRevision, updateRevision } = object.status ?? {};
  const { replicas, updateStrategy } = object.spec;
  const toUpdate = replicas - (updateStrategy?.rollingUpdate?.partition ?? 0);
  return workload(object, replicas, availableReplicas, currentRevision !== updateRevision && update(object, updatedReplicas, toUpdate));
}

export function daemonSet({ object }) {
  const { desiredNumberScheduled: wanted = 0, updatedNumberScheduled = 0, numberAvailable = 0 } = object.status ?? {};
  return workload(object, wanted, numberAvailable, update(object, updatedNumberScheduled, wanted));
}

export const replicaSet = ({ object }) => workload(object, object.spec.replicas, object.status?.availableReplicas ?? 0, false);

export function job({ object }) {
  const { active = 0, failed = 0, startTime } = object.status ?? {};
  for (const type of ["Failed", "FailureTarget"]) {
    if (isTrue(object, type)) return bad("Failed", condition(object, type).message);
  }
  if (isTrue(object, "Complete")) return good("Complete");
  if (object.metadata.deletionTimestamp) return warn("Terminating");
  if (object.spec.suspend) return neutral("Suspended");
  if (failed > 0) return warn("Retrying", `Failed pods: ${failed}.`);
  if (!startTime) return warn("Not started", "No Job controller has started it.");
  return active > 0 ? neutral("Running") : warn("No active pods");
}

const POD_IN_PROGRESS = /^(Pending|ContainerCreating|PodInitializing|Terminating|SchedulingGated|NotReady|Init:\d+\/\d+)$/;

export function pod({ object, cells: { Status: text } }) {
  const { phase, message, initContainerStatuses = [], containerStatuses = [] } = object.status ?? {};
  const scheduled = condition(object, "PodScheduled");
  if (scheduled.reason === "Unschedulable") return bad("Unschedulable", scheduled.message);
  if (phase === "Succeeded") return neutral(text);
  if (text === "Running") return isTrue(object, "Ready") ? good(text) : warn("Not ready", condition(object, "Ready").message);
  const waiting = [...initContainerStatuses, ...containerStatuses].find((each) => each.state?.waiting?.message);
  return (POD_IN_PROGRESS.test(text) ? warn : bad)(text, message ?? waiting?.state.waiting.message);
}

export function node({ object }) {
  if (!isTrue(object, "Ready")) return bad("NotReady", condition(object, "Ready").message);
  const trouble = ["NetworkUnavailable", "MemoryPressure", "DiskPressure", "PIDPressure"].find((type) => isTrue(object, type));
  if (trouble) return warn(trouble, condition(object, trouble).message);
  return object.spec?.unschedulable ? warn("Cordoned") : good("Ready");
}

// The Service itself does not say whether it has endpoints, so it is never called good.
export function service({ object }) {
  if (object.metadata.deletionTimestamp) return warn("Terminating");
  const pending = object.spec.type === "LoadBalancer" && !object.status?.loadBalancer?.ingress?.length;
  return pending ? warn("LoadBalancer pending", "No external address is assigned.") : neutral(object.spec.type);
}

export const event = ({ object }) => (object.type === "Warning" ? warn("Warning") : neutral(object.type || "Normal"));
