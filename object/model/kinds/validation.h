// Checks that several kinds share: metadata, labels, ports, selectors. Texts are Kubernetes' own
// (apimachinery's validation package). Pure; any thread.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include "object/model/formats/ip_address.h"
#include "object/model/kinds/resource.h"
#include "object/names.h"

namespace pintle::model {

bool IsIpAddress(std::string_view value);
// As Kubernetes reads a stored address: leading zeros are ignored, and ::ffff:1.2.3.4 is IPv4.
std::optional<IpAddress> ParseLegacyIp(std::string_view text);
std::optional<IpPrefix> ParseLegacyCidr(std::string_view text);
// Of a field of bytes, which is in base64.
size_t DecodedSize(const Json& bytes);

// Adds one Invalid error per complaint.
void AddComplaints(FieldErrors& errors, const std::string& field, const Json& value,
                   const Complaints& complaints);

// metadata.labels-like: keys and values.
void ValidateLabels(const Json& labels, const std::string& field, FieldErrors& errors);
// metadata.annotations-like: keys, and 256 KiB in all.
void ValidateAnnotations(const Json& annotations, const std::string& field, FieldErrors& errors);
// Kubernetes' own finalizers have no owner in their names, all others do: "example.com/hold".
void ValidateFinalizerOwner(const std::string& name, const std::string& field, FieldErrors& errors);
// Name or generateName, labels, annotations, owner references, finalizers. `object` has passed
// decoding.
void ValidateObjectMeta(const Json& object, const Resource& row, FieldErrors& errors);

// The same for an embedded resource at `path`, whose name is optional.
void ValidateEmbeddedMeta(const Json& object, const std::string& path, FieldErrors& errors);

// A LabelSelector's operators, keys and values.
void ValidateLabelSelector(const Json& selector, const std::string& field, FieldErrors& errors);
// "a=b,c in (d,e)": how tables and the Scale subresource print a selector.
std::string FormatLabelSelector(const Json& selector);
// "a=b,c=d" of a plain map; "<none>" when empty.
std::string FormatLabels(const Json& labels);

// Inclusive.
void ValidateRange(int64_t value, int64_t least, int64_t most, const std::string& field,
                   FieldErrors& errors);
// 1…65535.
void ValidatePortNumber(const Json& value, const std::string& field, FieldErrors& errors);
// The same, or a port's name.
void ValidatePortNumberOrName(const Json& value, const std::string& field, FieldErrors& errors);
// The text at object[name], when there is one, is one of those.
void ValidateOneOf(const Json& object, const char* name, const std::string& parent,
                   std::initializer_list<std::string_view> allowed, FieldErrors& errors);
void ValidateIpAddress(const std::string& value, const std::string& field, FieldErrors& errors);
bool ValidateCanonicalIp(const std::string& value, const std::string& field, FieldErrors& errors);
void ValidateCidr(const std::string& value, const std::string& field, FieldErrors& errors);
// An address that others can reach: not unspecified, loopback or link-local.
void ValidateRoutableIp(const std::string& value, const std::string& field, FieldErrors& errors);
// An int-or-string that is a count ≥ 0 or a percentage.
void ValidateCountOrPercent(const Json& value, const std::string& field, FieldErrors& errors);
// A quantity above zero, when it is one at all.
void ValidatePositiveQuantity(const Json& value, const std::string& field, FieldErrors& errors,
                              std::string_view complaint = "must be greater than zero");
// "acme.io/foo": who is responsible for an object.
void ValidateDomainPrefixedPath(const std::string& value, const std::string& field,
                                FieldErrors& errors);
// Kind and name of another object, as a URL can have them.
void ValidateObjectReference(const Json& reference, const std::string& field, FieldErrors& errors);
// new == old, else "field is immutable". An absent value equals an empty one, so this is not for
// optional numbers or booleans, maps or selectors, nor for what contains them.
void ValidateImmutable(const Json& value, const Json& old, const std::string& field,
                       FieldErrors& errors);
// The same for any field of two values of a built-in type (typed_equal.h). `prefix`: "spec.".
void ValidateImmutableField(std::string_view type, const std::string& field, const Json& parent,
                            const Json& old_parent, const std::string& prefix, FieldErrors& errors);

}  // namespace pintle::model
