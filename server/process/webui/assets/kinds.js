// The resources that the web UI shows. server/process/webui/api_paths.cc lets the session cookie read the same ones.
import * as health from "/page/health.js";

const CORE = "/api/v1";
const APPS = "/apis/apps/v1";

// `columns` are those of kubectl get -o wide.
const kind = (name, api, healthOf, columns, more = {}) =>
  ({ name, api, plural: `${name.toLowerCase()}s`, title: `${name}s`, namespaced: true, health: healthOf, columns, ...more });

export const Node = kind("Node", CORE, health.node, ["Roles", "Version", "Internal-IP", "Age"], { namespaced: false });
export const Deployment = kind("Deployment", APPS, health.deployment, ["Ready", "Up-to-date", "Available", "Images", "Age"]);
export const StatefulSet = kind("StatefulSet", APPS, health.statefulSet, ["Ready", "Images", "Age"]);
export const DaemonSet = kind("DaemonSet", APPS, health.daemonSet, ["Ready", "Desired", "Up-to-date", "Images", "Age"]);
export const ReplicaSet = kind("ReplicaSet", APPS, health.replicaSet, ["Ready", "Desired", "Images", "Age"]);
export const Job = kind("Job", "/apis/batch/v1", health.job, ["Completions", "Duration", "Images", "Age"]);
export const Pod = kind("Pod", CORE, health.pod, ["Ready", "Restarts", "IP", "Node", "Age"]);
export const Service = kind("Service", CORE, health.service, ["Cluster-IP", "External-IP", "Port(s)", "Age"], { statusTitle: "Type" });
export const Event = kind("Event", CORE, health.event);
export const EndpointSlice = kind("EndpointSlice", "/apis/discovery.k8s.io/v1");
export const Namespace = kind("Namespace", CORE, undefined, undefined, { namespaced: false });

// Those with a list and a details view.
export const OBJECT_KINDS = [Node, Deployment, StatefulSet, DaemonSet, ReplicaSet, Job, Pod, Service];
export const LISTED_KINDS = [...OBJECT_KINDS, Event];
