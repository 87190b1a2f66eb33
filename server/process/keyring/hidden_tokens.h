// Keeps a join token that was given in the wrong place out of errors, logs and the process list.
// It goes by the token's shape, since a mistyped one still reveals almost all of the secret. Pure;
// any thread.
#pragma once

#include <span>
#include <string>

namespace pintle::server::keyring {

// Overwrites the part after the dot with asterisks. The ID is no secret, and stays.
void HideJoinTokens(std::span<char> text);
std::string WithoutJoinTokens(std::string text);

}  // namespace pintle::server::keyring
