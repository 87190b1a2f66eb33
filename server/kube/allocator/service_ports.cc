#include "server/kube/allocator/service_ports.h"

#include <map>
#include <optional>
#include <set>

#include "object/model/document/path.h"
#include "object/model/kinds/core/service_network.h"
#include "object/model/kinds/field_error.h"
#include "object/text.h"
#include "server/kube/meta/object_meta.h"

namespace pintle::server::kube {
namespace {

// The node ports of one write. Most Services have none, so the bitmap is read on demand.
struct PortChange {
  const ServicePorts& config;
  const Json& old;                              // null: create
  std::set<int64_t> held = HeldNodePorts(old);  // by the Service, before or by now
  std::optional<NodePorts> ports{};

  Result<Done> Load() {
    if (ports) return Done{};
    KUBE_ASSIGN_OR_RETURN(ports, NodePorts::Load(config.view, config.range));
    if (ports->was_corrupt())
      return InternalError("the node port bitmap cannot be read, and is being repaired");
    return Done{};
  }

  // `number`, or a free one if it is 0. `refuse` turns a reason into the error.
  Result<int64_t> Take(int64_t number, const auto& refuse) {
    KUBE_RETURN_IF_ERROR(Load());
    if (number == 0) {
      number = ports->TakeAny().value_or(0);
      if (number == 0) return InternalError("failed to allocate a nodePort: range is full");
    } else if (!config.range.Contains(number) && !config.is_dry_run) {
      return refuse("provided port is not in the valid range. The range of valid ports is " +
                    config.range.ToString());
    } else if (ports->IsTaken(number) || held.contains(number)) {
      return refuse("provided port is already allocated");
    }
    ports->Mark(number, true);
    held.insert(number);
    return number;
  }

  // `by_port`: the first node port of each port. One number serves a port in every protocol.
  Result<Done> TakeFor(Json& service, size_t index, std::map<int64_t, int64_t>& by_port) {
    Json& port = service["spec"]["ports"][index];
    int64_t& first = by_port[IntAt(port, {"port"})];
    int64_t number = IntAt(port, {"nodePort"});
    if (number == 0) number = first;
    // Only an update may give one number to different ports.
    if (!held.contains(number) || (old.is_null() && number != first)) {
      const auto refuse = [&](std::string_view why) {
        FieldErrors errors;
        AddInvalid(errors, Indexed("spec.ports", index) + ".nodePort", number, why);
        return InvalidKind("", "Service", Name(service), errors);
      };
      KUBE_ASSIGN_OR_RETURN(number, Take(number, refuse));
    }
    port["nodePort"] = number;
    if (first == 0) first = number;
    return Done{};
  }

  // The numbers that the Service lacks if `random`, or else those that it asks for.
  Result<Done> TakeAll(Json& service, bool random, std::map<int64_t, int64_t>& by_port) {
    Json& spec = service["spec"];
    // A load balancer may do without; a port that asks for one gets it all the same.
    const bool gets_all =
        ServiceType(service) == "NodePort" || At(spec, {"allocateLoadBalancerNodePorts"}) != false;
    for (size_t i = 0; i < At(spec, {"ports"}).size() && (!random || gets_all); ++i) {
      if ((IntAt(spec["ports"][i], {"nodePort"}) == 0) == random)
        KUBE_RETURN_IF_ERROR(TakeFor(service, i, by_port));
    }
    const int64_t asked = IntAt(spec, {"healthCheckNodePort"});
    // Validation rejects a change of this one.
    if (!NeedsHealthCheckPort(service) || NeedsHealthCheckPort(old) || (asked == 0) != random)
      return Done{};
    const auto refuse = [asked](std::string_view why) {
      return InternalError(
          StrCat("failed to allocate requested HealthCheck NodePort ", asked, ": ", why));
    };
    KUBE_ASSIGN_OR_RETURN(spec["healthCheckNodePort"], Take(asked, refuse));
    return Done{};
  }

  Result<Done> Release(const std::set<int64_t>& kept, StoreTxn& txn) {
    for (const int64_t number : held) {
      if (kept.contains(number)) continue;
      KUBE_RETURN_IF_ERROR(Load());
      ports->Mark(number, false);
    }
    if (ports) ports->AddTo(txn);
    return Done{};
  }
};

}  // namespace

Result<Done> ServicePorts::Allocate(Json& service, const Json* old, StoreTxn& txn) const {
  const Json none;
  PortChange change{*this, old == nullptr ? none : *old};
  if (NeedsNodePorts(service)) {
    std::map<int64_t, int64_t> by_port;
    // Requested numbers first, so that a random one cannot take them.
    KUBE_RETURN_IF_ERROR(change.TakeAll(service, /*random=*/false, by_port));
    KUBE_RETURN_IF_ERROR(change.TakeAll(service, /*random=*/true, by_port));
  }
  return change.Release(HeldNodePorts(service), txn);
}

Result<Done> ServicePorts::Release(const Json& old, StoreTxn& txn) const {
  return PortChange{*this, old}.Release({}, txn);
}

}  // namespace pintle::server::kube
