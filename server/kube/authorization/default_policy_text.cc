// The roles and bindings that every cluster has, as Kubernetes 1.37 has them with its features as
// they come. How to read it: default_policy.h.
#include "server/kube/authorization/default_policy.h"

namespace pintle::server::kube {

const std::string_view kDefaultPolicyText = R"policy(
cluster-admin
  * * *
  * *
  to group:system:masters
system:discovery
  get /api,/api/*,/apis,/apis/*,/healthz,/livez,/openapi,/openapi/*,/readyz,/version,/version/
  to group:system:authenticated
system:monitoring
  get /flagz,/healthz,/healthz/*,/livez,/livez/*,/metrics,/metrics/slis,/readyz,/readyz/*,/statusz
  get core nodes/metrics
  to group:system:monitoring
system:basic-user
  create authorization.k8s.io selfsubjectaccessreviews,selfsubjectrulesreviews
  create authentication.k8s.io selfsubjectreviews
  to group:system:authenticated
system:public-info-viewer
  get /healthz,/livez,/readyz,/version,/version/
  to group:system:authenticated,group:system:unauthenticated
system:service-account-issuer-discovery
  get /.well-known/openid-configuration,/.well-known/openid-configuration/,/openid/v1/jwks,/openid/v1/jwks/
  to group:system:serviceaccounts
system:cluster-trust-bundle-discovery
  read certificates.k8s.io clustertrustbundles
  to group:system:serviceaccounts

admin gathers admin
edit gathers edit joins admin
view gathers view joins edit
system:aggregate-to-admin joins admin
  create authorization.k8s.io localsubjectaccessreviews
  read,write rbac.authorization.k8s.io roles,rolebindings
system:aggregate-to-edit joins edit
  read core pods/attach,pods/proxy,pods/exec,pods/portforward,secrets,services/proxy
  impersonate core serviceaccounts
  write core pods,pods/attach,pods/proxy,pods/exec,pods/portforward
  create core pods/eviction
  write core replicationcontrollers,replicationcontrollers/scale,serviceaccounts,services,services/proxy,
             persistentvolumeclaims,configmaps,secrets
  create core serviceaccounts/token
  write core,events.k8s.io events
  write apps statefulsets,statefulsets/scale,daemonsets,deployments,deployments/scale,deployments/rollback,
             replicasets,replicasets/scale
  write autoscaling horizontalpodautoscalers
  write batch jobs,cronjobs
  write extensions daemonsets,deployments,deployments/scale,deployments/rollback,ingresses,replicasets,
                   replicasets/scale,replicationcontrollers/scale,networkpolicies
  write policy poddisruptionbudgets
  write networking.k8s.io networkpolicies,ingresses
  read,write coordination.k8s.io leases
  write resource.k8s.io resourceclaims,resourceclaimtemplates
system:aggregate-to-view joins view
  read core pods,replicationcontrollers,replicationcontrollers/scale,serviceaccounts,services,services/status,
            endpoints,persistentvolumeclaims,persistentvolumeclaims/status,configmaps
  read core limitranges,resourcequotas,bindings,pods/status,resourcequotas/status,namespaces/status,
            replicationcontrollers/status,pods/log
  read core namespaces
  read core,events.k8s.io events
  read discovery.k8s.io endpointslices
  read apps controllerrevisions,statefulsets,statefulsets/status,statefulsets/scale,daemonsets,daemonsets/status,
            deployments,deployments/status,deployments/scale,replicasets,replicasets/status,replicasets/scale
  read autoscaling horizontalpodautoscalers,horizontalpodautoscalers/status
  read batch jobs,cronjobs,cronjobs/status,jobs/status
  read extensions daemonsets,daemonsets/status,deployments,deployments/scale,deployments/status,ingresses,
                  ingresses/status,replicasets,replicasets/scale,replicasets/status,
                  replicationcontrollers/scale,networkpolicies
  read policy poddisruptionbudgets,poddisruptionbudgets/status
  read networking.k8s.io networkpolicies,ingresses,ingresses/status
  read resource.k8s.io resourceclaims,resourceclaims/status,resourceclaimtemplates

system:node
  create authentication.k8s.io tokenreviews
  create authorization.k8s.io subjectaccessreviews,localsubjectaccessreviews
  read core services
  create,read core nodes
  update,patch core nodes/status
  update,patch core nodes
  events
  read core pods
  create,delete core pods
  update,patch core pods/status
  create core pods/eviction
  read core secrets,configmaps
  get core persistentvolumeclaims,persistentvolumes
  get core endpoints
  create,read certificates.k8s.io certificatesigningrequests
  get,create,update,patch,delete coordination.k8s.io leases
  get storage.k8s.io volumeattachments
  create core serviceaccounts/token
  get,update,patch core persistentvolumeclaims/status
  read storage.k8s.io csidrivers
  get,create,update,patch,delete storage.k8s.io csinodes
  read node.k8s.io runtimeclasses
  get resource.k8s.io resourceclaims
  deletecollection resource.k8s.io resourceslices
  read certificates.k8s.io clustertrustbundles
  get core serviceaccounts
  create,read certificates.k8s.io podcertificaterequests
  to nobody
system:node-problem-detector
  get core nodes
  patch core nodes/status
  events
system:node-bootstrapper
  create,read certificates.k8s.io certificatesigningrequests
system:node-proxier
  list,watch core services,endpoints
  read core nodes
  events
  list,watch networking.k8s.io servicecidrs
  list,watch discovery.k8s.io endpointslices
  to user:system:kube-proxy
system:kubelet-api-admin
  read core nodes
  proxy core nodes
  * core nodes/proxy,nodes/metrics,nodes/stats,nodes/log
  * core nodes/pods,nodes/healthz,nodes/configz
  to user:system:kube-apiserver-kubelet-client as pintle:kubelet-client
system:heapster
  read core events,pods,nodes,namespaces
  read extensions deployments
system:auth-delegator
  create authentication.k8s.io tokenreviews
  create authorization.k8s.io subjectaccessreviews
system:kube-aggregator
  read core services,endpoints
system:kube-dns
  list,watch core endpoints,services
  to account:kube-dns
system:persistent-volume-provisioner
  read,create,delete core persistentvolumes
  read,update core persistentvolumeclaims
  read storage.k8s.io storageclasses
  watch core events
  events
system:certificates.k8s.io:certificatesigningrequests:nodeclient
  create certificates.k8s.io certificatesigningrequests/nodeclient
system:certificates.k8s.io:certificatesigningrequests:selfnodeclient
  create certificates.k8s.io certificatesigningrequests/selfnodeclient
system:certificates.k8s.io:legacy-unknown-approver
  approve certificates.k8s.io signers kubernetes.io/legacy-unknown
system:certificates.k8s.io:kubelet-serving-approver
  approve certificates.k8s.io signers kubernetes.io/kubelet-serving
system:certificates.k8s.io:kube-apiserver-client-approver
  approve certificates.k8s.io signers kubernetes.io/kube-apiserver-client
system:certificates.k8s.io:kube-apiserver-client-kubelet-approver
  approve certificates.k8s.io signers kubernetes.io/kube-apiserver-client-kubelet

system:kube-controller-manager
  events
  create coordination.k8s.io leases
  get,update coordination.k8s.io leases kube-controller-manager
  create core secrets,serviceaccounts
  delete core secrets
  get core namespaces,secrets,serviceaccounts,configmaps
  update core secrets,serviceaccounts
  create authentication.k8s.io tokenreviews
  create authorization.k8s.io subjectaccessreviews
  list,watch * *
  create core serviceaccounts/token
  to user:system:kube-controller-manager
system:volume-scheduler
  read,update,patch core persistentvolumes
  read storage.k8s.io storageclasses
  read,update,patch core persistentvolumeclaims
  to user:system:kube-scheduler
system:kube-scheduler
  events
  create coordination.k8s.io leases
  read,update coordination.k8s.io leases kube-scheduler
  read,write coordination.k8s.io leasecandidates
  read core nodes
  read,delete core pods
  create core pods/binding,bindings
  patch,update core pods/status
  read core services,replicationcontrollers
  read apps,extensions replicasets
  read apps statefulsets
  read policy poddisruptionbudgets
  read core persistentvolumeclaims,persistentvolumes
  create authentication.k8s.io tokenreviews
  create authorization.k8s.io subjectaccessreviews
  read storage.k8s.io csinodes
  read storage.k8s.io volumeattachments
  read core namespaces
  read storage.k8s.io csidrivers
  read storage.k8s.io csistoragecapacities
  read resource.k8s.io deviceclasses
  read,update,patch resource.k8s.io resourceclaims
  read,update,patch resource.k8s.io resourceclaims/status
  update core pods/finalizers
  read resource.k8s.io resourceslices
  create,delete resource.k8s.io resourceclaims
  read resource.k8s.io devicetaintrules
  update,patch resource.k8s.io resourceclaims/binding
  to user:system:kube-scheduler
  to user:system:kube-controller-manager as pintle:scheduler

# `pintle controllers` are all of them one user, scheduler and simulated nodes included.
pintle:controllers
  create core configmaps,endpoints,nodes,pods
  create apps replicasets
  create discovery.k8s.io endpointslices
  to user:system:kube-controller-manager
pintle:simulated-volumes
  create core persistentvolumes
  to user:system:kube-controller-manager

controller attachdetach-controller
  list,watch core persistentvolumes,persistentvolumeclaims
  read core nodes
  patch,update core nodes/status
  list,watch core pods
  events
  read,create,delete storage.k8s.io volumeattachments
  read storage.k8s.io csidrivers
  read storage.k8s.io csinodes
controller clusterrole-aggregation-controller
  escalate,read,update,patch rbac.authorization.k8s.io clusterroles
controller cronjob-controller
  read,update batch cronjobs
  read,create,update,delete,patch batch jobs
  update batch cronjobs/status
  update batch cronjobs/finalizers
  list,watch,delete core pods
  events
controller daemon-set-controller
  read extensions,apps daemonsets
  update extensions,apps daemonsets/status
  update extensions,apps daemonsets/finalizers
  list,watch core nodes
  list,watch,create,delete,patch core pods
  create core pods/binding
  read,create,delete,update,patch apps controllerrevisions
  events
controller deployment-controller
  read,update extensions,apps deployments
  update extensions,apps deployments/status
  update extensions,apps deployments/finalizers
  read,create,update,patch,delete apps,extensions replicasets
  read,update core pods
  events
controller disruption-controller
  read extensions,apps deployments
  read apps,extensions replicasets
  read core replicationcontrollers
  read policy poddisruptionbudgets
  read apps statefulsets
  update policy poddisruptionbudgets/status
  patch,update core pods/status
  get * */scale
  events
controller endpoint-controller
  read core services,pods
  read,create,update,delete core endpoints
  create core endpoints/restricted
  events
controller endpointslice-controller
  read core services,pods,nodes
  update core services/finalizers
  read,create,update,delete discovery.k8s.io endpointslices
  events
controller endpointslicemirroring-controller
  read core services,endpoints
  update core services/finalizers
  update core endpoints/finalizers
  read,create,update,delete discovery.k8s.io endpointslices
  events
controller expand-controller
  read,update,patch core persistentvolumes
  update,patch core persistentvolumeclaims/status
  read core persistentvolumeclaims
  events
controller ephemeral-volume-controller
  read core pods
  update core pods/finalizers
  read,create core persistentvolumeclaims
  events
controller resource-claim-controller
  read core pods
  update core pods/finalizers
  read,create,delete resource.k8s.io resourceclaims
  update,patch resource.k8s.io resourceclaims,resourceclaims/status
  update,patch core pods/status
  events
  update,patch resource.k8s.io resourceclaims/binding
controller device-taint-eviction-controller
  read,delete core pods
  update,patch core pods/status
  read resource.k8s.io resourceclaims
  read resource.k8s.io resourceslices
  read resource.k8s.io deviceclasses
  events
  update,patch resource.k8s.io devicetaintrules/status
  read resource.k8s.io devicetaintrules
controller generic-garbage-collector
  read,patch,update,delete * *
  events
  to user:system:kube-controller-manager as pintle:generic-garbage-collector
controller horizontal-pod-autoscaler
  read autoscaling horizontalpodautoscalers
  update autoscaling horizontalpodautoscalers/status
  get,update * */scale
  list,watch core pods
  list,watch metrics.k8s.io pods
  read custom.metrics.k8s.io *
  read external.metrics.k8s.io *
  events
controller job-controller
  read,update,patch batch jobs
  update batch jobs/status
  update batch jobs/finalizers
  list,watch,create,delete,patch core pods
  events
controller namespace-controller
  read,delete core namespaces
  update core namespaces/finalize,namespaces/status
  read,delete,deletecollection * *
  to user:system:kube-controller-manager as pintle:namespace-controller
controller node-controller
  read,update,delete,patch core nodes
  patch,update core nodes/status
  patch,update core pods/status
  read,delete core pods
  read coordination.k8s.io leases
  events
controller persistent-volume-binder
  read,update,create,delete core persistentvolumes
  update core persistentvolumes/status
  read,update core persistentvolumeclaims
  update core persistentvolumeclaims/status
  read,create,delete core pods
  read storage.k8s.io storageclasses
  list,watch core nodes
  events
  watch core events
controller pod-garbage-collector
  list,watch,delete core pods
  read core nodes
  patch core pods/status
controller replicaset-controller
  read,update apps,extensions replicasets
  update apps,extensions replicasets/status
  update apps,extensions replicasets/finalizers
  list,watch,patch,create,delete core pods
  events
controller replication-controller
  read,update core replicationcontrollers
  update core replicationcontrollers/status
  update core replicationcontrollers/finalizers
  list,watch,patch,create,delete core pods
  events
controller resourcequota-controller
  list,watch * *
  update core resourcequotas/status
  events
controller route-controller
  list,watch core nodes
  patch core nodes/status
  events
controller service-account-controller
  create core serviceaccounts
  events
controller service-controller
  read core services
  patch,update core services/status
  list,watch core nodes
  events
controller service-cidrs-controller
  read,patch,update networking.k8s.io servicecidrs
  patch,update networking.k8s.io servicecidrs/finalizers
  patch,update networking.k8s.io servicecidrs/status
  read networking.k8s.io ipaddresses
  events
controller statefulset-controller
  list,watch core pods
  read apps statefulsets
  update apps statefulsets/status
  update apps statefulsets/finalizers
  get,create,delete,update,patch core pods
  read,create,delete,update,patch apps controllerrevisions
  read,create core persistentvolumeclaims
  update,delete core persistentvolumeclaims
  update core pods/finalizers
  events
controller ttl-controller
  update,patch,list,watch core nodes
  events
controller certificate-controller
  read,delete certificates.k8s.io certificatesigningrequests
  update certificates.k8s.io certificatesigningrequests/status,certificatesigningrequests/approval
  approve certificates.k8s.io signers kubernetes.io/kube-apiserver-client-kubelet
  sign certificates.k8s.io signers kubernetes.io/legacy-unknown,kubernetes.io/kube-apiserver-client,
                                   kubernetes.io/kube-apiserver-client-kubelet,kubernetes.io/kubelet-serving
  create authorization.k8s.io subjectaccessreviews
  events
controller podcertificaterequestcleaner
  read,delete certificates.k8s.io podcertificaterequests
controller kube-apiserver-serving-clustertrustbundle-publisher
  attest certificates.k8s.io signers kubernetes.io/kube-apiserver-serving
  create,update,delete,list,watch certificates.k8s.io clustertrustbundles
  events
controller storage-version-migrator-controller
  list,create,patch * *
  get apiextensions.k8s.io customresourcedefinitions
  patch apiextensions.k8s.io customresourcedefinitions/status
  update storagemigration.k8s.io storageversionmigrations/status
controller pvc-protection-controller
  read,update core persistentvolumeclaims
  update core persistentvolumeclaims/status
  read core pods
  events
controller pv-protection-controller
  read,update core persistentvolumes
  events
controller volumeattributesclass-protection-controller
  read core persistentvolumeclaims
  read core persistentvolumes
  read,update storage.k8s.io volumeattributesclasses
  events
controller ttl-after-finished-controller
  read,delete batch jobs
  events
controller root-ca-cert-publisher
  create,update core configmaps
  events
controller validatingadmissionpolicy-status-controller
  read admissionregistration.k8s.io validatingadmissionpolicies
  get,patch,update admissionregistration.k8s.io validatingadmissionpolicies/status
  events
controller legacy-service-account-token-cleaner
  get core configmaps kube-apiserver-legacy-service-account-token-tracking
  patch,delete core secrets
controller selinux-warning-controller
  events
  read core persistentvolumes
  read core persistentvolumeclaims
  read core pods
  read storage.k8s.io csidrivers

kube-system/extension-apiserver-authentication-reader
  read core configmaps extension-apiserver-authentication
  to user:system:kube-controller-manager,user:system:kube-scheduler as system::extension-apiserver-authentication-reader
kube-system/system:controller:bootstrap-signer
  read core secrets
  to account:bootstrap-signer
kube-system/system:controller:cloud-provider
  create,read core configmaps
  to account:cloud-provider
kube-system/system:controller:token-cleaner
  read,delete core secrets
  events
  to account:token-cleaner
kube-system/system::leader-locking-kube-controller-manager
  watch core configmaps
  get,update core configmaps kube-controller-manager
  read,create,update coordination.k8s.io leases,leasecandidates
  to user:system:kube-controller-manager,account:kube-controller-manager,account:leader-election-controller
kube-system/system::leader-locking-kube-scheduler
  watch core configmaps
  get,update core configmaps kube-scheduler
  read,create,update coordination.k8s.io leases,leasecandidates
  to user:system:kube-scheduler,account:kube-scheduler
kube-public/system:controller:bootstrap-signer
  read core configmaps
  update core configmaps cluster-info
  events
  to account:bootstrap-signer
)policy";

}  // namespace pintle::server::kube
