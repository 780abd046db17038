# shellcheck shell=bash
# What the deployment tests share. Each tests target/blockdb, needs root, and works in a temporary directory.

repository=$(realpath "$(dirname "${BASH_SOURCE[0]}")/../..")
distribution=$repository/target/blockdb
work=$(mktemp -d)
trap 'jobs -pr | xargs -r kill -9 || true; wait 2> /dev/null; rm -rf "$work"' EXIT
trap 'exit 130' INT TERM HUP
cd "$work" || exit

export AWS_EC2_METADATA_DISABLED=true

say() {
    echo "$SECONDS s: $*"
}

fail() {
    echo "${0##*/}, after $SECONDS s: $*" >&2
    exit 1
}

# expect TEXT COMMAND...: the command succeeds, and prints that text.
expect() {
    local output
    output=$("${@:2}" 2>&1) || fail "exit code $? of: ${*:2}"$'\n'"$output"
    [[ $output == *"$1"* ]] || fail "expected '$1' from: ${*:2}"$'\n'"$output"
}

# await COMMAND...: repeats it until it succeeds. The limit is generous, because an emulator is up to thirty times slower.
await() {
    local deadline=$((SECONDS + 1200))
    until "$@" > "$work/await.log" 2>&1; do
        ((SECONDS < deadline)) || fail "never true: $*"$'\n'"$(tail "$work/await.log")"
        sleep 2
    done
}

# native_cli ARGUMENT...: the command line on this machine, without emulation.
native_cli() {
    BLOCKDB_CDS=off "$distribution/bin/blockdb-cli" "$@"
}

((EUID == 0)) || fail "Run this test as root."
[[ -d $distribution/lib ]] || fail "$distribution is missing. Run: mvn -q -B -DskipTests package"
