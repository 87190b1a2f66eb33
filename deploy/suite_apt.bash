# Sourced: apt-get for one suite of Debian, which need not be the machine's. From the machine's own mirror, with lists of
# its own, so that the machine's stay as they are.
#
#   suite_apt sid "$scratch"     sets the array apt and fetches the suite's lists into the folder

debian_mirror() {
  (cat /etc/apt/sources.list /etc/apt/sources.list.d/*.list /etc/apt/sources.list.d/*.sources 2>/dev/null || true) |
    awk '!found && $1 == "URIs:" && /debian/ && !/security/ {print $2; found = 1}
         !found && $1 == "deb" && / (bookworm|trixie) / && !/security/ {for (i = 2; i <= NF; i++) if ($i ~ /:\/\//) {print $i; found = 1; break}}'
}

suite_apt() {
  local suite=$1 folder=$2 mirror
  mirror=$(debian_mirror)
  [ -n "$mirror" ] || { echo "found no Debian mirror in /etc/apt" >&2; return 1; }
  mkdir -p "$folder"/{lists/partial,cache/archives/partial,parts}
  echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror $suite main" >"$folder/one.list"
  apt=(apt-get -qq -o Dir::Etc::sourcelist="$folder/one.list" -o Dir::Etc::sourceparts="$folder/parts"
       -o Dir::State::lists="$folder/lists" -o Dir::Cache="$folder/cache" -o APT::Sandbox::User=root)
  "${apt[@]}" update >&2
}
