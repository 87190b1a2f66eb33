// Kinds whose objects are made for each answer (Resource::make_all): get and list of a few.
#include <utility>

#include "object/text.h"
#include "server/kube/handlers/call.h"
#include "server/kube/handlers/list_options.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/response/table.h"

namespace pintle::server::kube {

void HandleMade(CallPtr call) {
  const Resource& resource = call->resource();
  // A list may have been authorized for the name in its field selector only.
  const Result<ListOptions> options = ParseListOptions(
      resource, call->info.verb == Verb::kGet ? QueryParameters() : call->info.query);
  if (!options.ok()) return call->reply.SendError(options.error());
  const bool is_table = call->form.transform == Transform::kTable;
  Json list = is_table ? EmptyTable(resource, call->form, true)
                       : Json{{"kind", resource.ListKind()},
                              {"apiVersion", resource.group_version()},
                              {"metadata", Json::object()},
                              {"items", Json::array()}};
  for (Json& each : resource.make_all()) {
    if (!options->selection.Matches(each)) continue;
    if (call->info.verb != Verb::kGet) {
      list[is_table ? "rows" : "items"].push_back(
          is_table ? TableRow(resource, call->form, each, call->now()) : std::move(each));
    } else if (Name(each) == call->info.name) {
      return SendObject(*call, 200, std::move(each));
    }
  }
  if (call->info.verb == Verb::kGet)
    return call->reply.SendError(NotFound(resource, call->info.name));
  call->reply.Send(200, list);
}

}  // namespace pintle::server::kube
