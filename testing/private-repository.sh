# Sourced by verify-release.sh and verify-example.sh.

# Usage: shared_repository [MAVEN OPTIONS...]. Prints the folder of the user's local Maven repository.
shared_repository() {
  local shared=$HOME/.m2/repository option
  for option in "$@"; do
    [[ $option != -Dmaven.repo.local=* ]] || shared=${option#*=}
  done
  printf '%s\n' "$shared"
}

# Usage: private_repository FOLDER [MAVEN OPTIONS...]
# Creates a local Maven repository that shares every group with the user's, except org.outboxconnect.
private_repository() {
  local shared entry
  shared=$(shared_repository "${@:2}")
  mkdir -p "$1/org"
  for entry in "$shared"/* "$shared"/org/*; do
    case ${entry#"$shared"/} in
      org | org/outboxconnect) ;;
      *) [ ! -e "$entry" ] || ln -s "$entry" "$1/${entry#"$shared"/}" ;;
    esac
  done
}
