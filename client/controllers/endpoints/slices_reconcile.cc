#include "client/controllers/endpoints/slices_reconcile.h"

#include <arpa/inet.h>

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "client/controllers/endpoints/endpoint_parts.h"
#include "client/controllers/framework/owned_objects.h"
#include "client/controllers/framework/pod_util.h"

namespace pintle::client::controllers {
namespace {

constexpr const char* kSkipMirror = "endpointslice.kubernetes.io/skip-mirror";
constexpr const char* kLeaderAnnotation = "control-plane.alpha.kubernetes.io/leader";
constexpr size_t kMostMirrored = 1000;  // of one subset, as upstream

const char* TypeOfAddress(std::string_view ip) {
  return ip.find(':') == std::string_view::npos ? "IPv4" : "IPv6";
}

// Pods and Endpoints may spell an IPv6 address in any way, but an EndpointSlice may not (RFC 5952).
std::string CanonicalAddress(std::string_view ip) {
  std::string given(ip);
  in6_addr bytes = {};
  if (inet_pton(AF_INET6, given.c_str(), &bytes) != 1) return given;
  // glibc prints the deprecated IPv4-compatible range with dots, which is not canonical.
  if (IN6_IS_ADDR_V4COMPAT(&bytes) && bytes.s6_addr16[6] != 0)
    return absl::StrFormat("::%x:%x", ntohs(bytes.s6_addr16[6]), ntohs(bytes.s6_addr16[7]));
  char text[INET6_ADDRSTRLEN] = {};
  return inet_ntop(AF_INET6, &bytes, text, sizeof text);
}

Json GroupOf(std::string_view ip, const std::vector<Json>& ports) {
  Json group{{"addressType", TypeOfAddress(ip)}, {"ports", Json::array()}};
  for (Json port : ports) {
    if (!port.contains("name")) port["name"] = "";
    group["ports"].push_back(std::move(port));
  }
  return group;
}

Json EndpointOf(const Json& service, const Json& pod, const ZoneOf& zone_of) {
  const bool serving = IsReady(pod);
  const bool terminating = Deleting(pod);
  const bool ready = Bool(service, "spec.publishNotReadyAddresses") || (serving && !terminating);
  Json endpoint{
      {"addresses", Json::array({CanonicalAddress(Str(pod, "status.podIP"))})},
      {"conditions", {{"ready", ready}, {"serving", serving}, {"terminating", terminating}}},
      {"targetRef", ReferenceTo(pod)}};
  const std::string_view node = Str(pod, "spec.nodeName");
  if (!node.empty()) endpoint["nodeName"] = std::string(node);
  if (std::string zone = zone_of(node); !zone.empty()) endpoint["zone"] = std::move(zone);
  const std::string_view hostname = HostnameWithin(service, pod);
  if (!hostname.empty()) endpoint["hostname"] = std::string(hostname);
  return endpoint;
}

// The same backend as before, whatever else has changed about it.
std::string IdentityOf(const Json& endpoint) {
  std::string identity(Str(endpoint, "targetRef.uid"));
  for (const Json& address : Array(endpoint, "addresses")) {
    identity += ' ';
    identity += address.get_ref<const std::string&>();
  }
  return identity;
}

// A slice as it will be; `before` is null for a new one.
struct Draft {
  Json slice;
  ObjectPtr before;

  Json group() const {
    return {{"addressType", At(slice, "addressType")}, {"ports", Array(slice, "ports")}};
  }

  Json& endpoints() { return slice["endpoints"]; }
  size_t size() const { return Array(slice, "endpoints").size(); }
  bool changed() const { return before == nullptr || !SemanticEqual(slice, *before); }
};

// Puts the endpoints of one group into the drafts that have its ports, and into new ones.
void Fill(const Json& group, const std::vector<Json>& wanted, std::vector<Draft>& drafts) {
  std::map<std::string, Json> missing;
  for (const Json& endpoint : wanted) missing.emplace(IdentityOf(endpoint), endpoint);
  std::vector<Draft*> own;
  for (Draft& draft : drafts) {
    if (draft.group() != group) continue;
    Json kept = Json::array();
    for (const Json& endpoint : Array(draft.slice, "endpoints")) {
      const auto found = missing.find(IdentityOf(endpoint));
      if (found == missing.end()) continue;
      kept.push_back(std::move(found->second));
      missing.erase(found);
    }
    draft.endpoints() = std::move(kept);
    own.push_back(&draft);
  }
  const auto move_into = [&missing](Draft& draft) {
    while (!missing.empty() && draft.size() < kMostEndpoints) {
      draft.endpoints().push_back(std::move(missing.begin()->second));
      missing.erase(missing.begin());
    }
  };
  for (Draft* draft : own) {
    if (draft->size() > 0 && draft->changed()) move_into(*draft);
  }
  std::sort(own.begin(), own.end(),
            [](const Draft* a, const Draft* b) { return a->size() > b->size(); });
  for (Draft* draft : own) {
    if (draft->size() + missing.size() <= kMostEndpoints) move_into(*draft);
  }
  while (!missing.empty()) {
    Draft draft;
    draft.slice = group;
    draft.endpoints() = Json::array();
    move_into(draft);
    drafts.push_back(std::move(draft));
  }
}

bool OwnedBy(const Json& slice, const Json& owner) {
  return Str(ControllerRef(slice), "uid") == Uid(owner);
}

// Labels of the owner, but for those that say whose slice it is.
Json LabelsOf(const SliceSource& source) {
  Json labels = At(source.owner, "metadata.labels");
  if (!labels.is_object()) labels = Json::object();
  labels.erase(kHeadlessLabel);
  const std::string_view ip = Str(source.owner, "spec.clusterIP");
  if (source.type == Services() && (ip.empty() || ip == "None")) labels[kHeadlessLabel] = "";
  labels[kServiceNameLabel] = std::string(Name(source.owner));
  labels[kManagedByLabel] = source.manager;
  return labels;
}

// Five characters that the owner and a number give: the same each time.
std::string SliceName(const Json& owner, size_t number) {
  constexpr std::string_view kAlphabet = "bcdfghjklmnpqrstvwxz2456789";
  uint64_t hash = 14695981039346656037ULL;  // FNV-1a
  for (const char c : absl::StrCat(std::string(Uid(owner)), "/", number)) {
    hash = (hash ^ static_cast<unsigned char>(c)) * 1099511628211ULL;
  }
  std::string name = absl::StrCat(std::string(Name(owner)), "-");
  for (int i = 0; i < 5; ++i, hash /= kAlphabet.size()) name += kAlphabet[hash % kAlphabet.size()];
  return name;
}

// A new slice takes the place of one that nothing is left in, when it may: addressType is for ever.
void ReuseEmptied(std::vector<Draft>& drafts) {
  for (Draft& fresh : drafts) {
    if (fresh.before != nullptr) continue;
    const auto emptied = std::find_if(drafts.begin(), drafts.end(), [&](const Draft& each) {
      return each.before != nullptr && each.size() == 0 &&
             At(each.slice, "addressType") == At(fresh.slice, "addressType");
    });
    if (emptied == drafts.end()) continue;
    fresh.before = std::exchange(emptied->before, nullptr);
    Json slice = std::exchange(emptied->slice, Json());
    slice.update(fresh.slice);
    fresh.slice = std::move(slice);
  }
  std::erase_if(drafts, [](const Draft& each) { return each.slice.is_null(); });
}

Action DeleteSlice(const Json& slice) {
  Action action;
  action.request = DeleteObject(EndpointSlices(), Namespace(slice), Name(slice),
                                {.uid = std::string(Uid(slice))});
  action.tolerated = {404, 409};
  return action;
}

// Creates or updates; nothing when it is as it was.
void Write(const SliceSource& source, Draft draft, std::set<std::string>& names,
           std::vector<Action>& actions) {
  Json& metadata = draft.slice["metadata"];
  metadata["labels"] = LabelsOf(source);
  Action action;
  if (draft.before != nullptr) {
    if (!draft.changed()) return;
    action.request = UpdateObject(EndpointSlices(), std::move(draft.slice));
  } else {
    size_t number = 0;
    while (!names.insert(SliceName(source.owner, number)).second) ++number;
    metadata["name"] = SliceName(source.owner, number);
    SetControllerReference(source.type, source.owner, draft.slice);
    action.request = CreateObject(EndpointSlices(), std::move(draft.slice));
    action.tolerated = {409};  // not seen here yet; it will be, and be looked at again
  }
  actions.push_back(std::move(action));
}

}  // namespace

SliceSource SlicesFromPods(const Json& service, const std::vector<ObjectPtr>& pods,
                           const ZoneOf& zone_of) {
  SliceSource source{Services(), service, kSliceManager, {}};
  for (const ObjectPtr& pod : pods) {
    const std::string_view ip = Str(*pod, "status.podIP");
    if (IsFinished(*pod) || ip.empty()) continue;
    source.endpoints[GroupOf(ip, PortsOfPod(service, *pod))].push_back(
        EndpointOf(service, *pod, zone_of));
  }
  if (source.endpoints.empty()) source.endpoints[GroupOf("", {})];
  return source;
}

bool IsMirrored(const Json& endpoints) {
  return Label(endpoints, kSkipMirror) != "true" &&
         Annotation(endpoints, kLeaderAnnotation).empty();
}

SliceSource SlicesFromEndpoints(const Json& endpoints) {
  SliceSource source{EndpointsType(), endpoints, kMirrorManager, {}};
  for (const Json& subset : Array(endpoints, "subsets")) {
    const Json& ports = Array(subset, "ports");
    size_t taken = 0;
    for (const bool ready : {true, false}) {
      for (const Json& address : Array(subset, ready ? "addresses" : "notReadyAddresses")) {
        if (++taken > kMostMirrored) break;
        const std::string ip = CanonicalAddress(Str(address, "ip"));
        Json endpoint{{"addresses", Json::array({ip})}, {"conditions", {{"ready", ready}}}};
        for (const char* field : {"hostname", "nodeName", "targetRef"}) {
          if (address.contains(field)) endpoint[field] = address[field];
        }
        source.endpoints[GroupOf(ip, {ports.begin(), ports.end()})].push_back(std::move(endpoint));
      }
    }
  }
  return source;
}

std::vector<Action> ReconcileSlices(const SliceSource& source,
                                    const std::vector<ObjectPtr>& existing) {
  std::vector<Action> actions;
  std::vector<Draft> drafts;
  std::set<std::string> names;
  for (const ObjectPtr& slice : existing) {
    names.emplace(Name(*slice));
    if (OwnedBy(*slice, source.owner)) {
      drafts.push_back({*slice, slice});
    } else {
      actions.push_back(DeleteSlice(*slice));
    }
  }
  for (Draft& draft : drafts) {
    if (!source.endpoints.contains(draft.group())) draft.endpoints() = Json::array();
  }
  for (const auto& [group, wanted] : source.endpoints) Fill(group, wanted, drafts);
  // Without any endpoint, one empty slice tells that it is known.
  const bool placeholder = source.type == Services() && source.endpoints.size() == 1 &&
                           source.endpoints.begin()->second.empty();
  if (placeholder) {
    Draft empty;
    empty.slice = source.endpoints.begin()->first;
    empty.endpoints() = Json::array();
    drafts.push_back(std::move(empty));
  }
  ReuseEmptied(drafts);
  for (Draft& draft : drafts) {
    if (draft.size() > 0 || (placeholder && &draft == &drafts.back())) {
      Write(source, std::move(draft), names, actions);
    } else {
      actions.push_back(DeleteSlice(*draft.before));
    }
  }
  return actions;
}

}  // namespace pintle::client::controllers
