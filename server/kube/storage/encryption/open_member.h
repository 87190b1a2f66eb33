// OpenMember: the member as the façade sees it where kinds are stored encrypted: with plain values.
//
// The one place that all values pass, on their way out of the store (views, subscriptions) and into
// it (transactions); nothing behind it knows of encryption. A value that no key opens comes out as
// SealedBecause (stored_form.h): whoever needs that object refuses, all others go on. What kinds
// without a rule have in the store is handed through untouched, after one look-up for a read, a
// batch of events or a put. Without a configuration there is none of this.
//
// Owner: the façade, which `member` outlives. Threads: as LocalMember.
#pragma once

#include <memory>
#include <string>

#include "server/kube/storage/encryption/encryption.h"
#include "server/replica/local_member.h"

namespace pintle::server::kube {

std::unique_ptr<replica::LocalMember> MakeOpenMember(replica::LocalMember& member,
                                                     std::shared_ptr<const Encryption> encryption);

// Whether what is stored at `key` was written with another key than it would be now, or as plain
// text: then even an update that changes nothing writes it anew.
bool IsStale(const kv::ReadView& view, const std::string& key);

}  // namespace pintle::server::kube
