# shellcheck shell=bash
# What .ci/run and .ci/release share. They source this file in the root of the checkout.

work=$(mktemp -d)
touch "$work/times" "$work/classes"
declare -A background=()
trap finish EXIT
trap 'exit 130' INT TERM HUP

# No test may be skipped because a program is missing.
export BLOCKDB_REQUIRE_PROGRAMS=1 PATH=$work/node/bin:$PATH:$work/programs/bin
# Without keys, the AWS SDK would ask the cloud's metadata address.
export AWS_EC2_METADATA_DISABLED=true

# Each change tries other random cases, and every run of one change tries the same.
if [[ -z ${TEST_SEED:-} ]]; then
    tree=$(git rev-parse 'HEAD^{tree}')
    export TEST_SEED=$((16#${tree:0:15}))
fi

fail() {
    echo "$*" >&2
    exit 1
}

# Ends the steps that still run, and prints the times.
finish() {
    local code=$? group result=passed
    for group in "${background[@]}"; do
        kill -- "-$group" 2> /dev/null || true
    done
    wait
    printf '\n== the slowest classes\n'
    sort -rn "$work/classes" | sed -n 1,20p
    if [[ -s $work/untagged ]]; then
        printf '\n== slow tests that lack @Tag("gate")\n'
        sort -rn "$work/untagged"
    fi
    printf '\n== the steps\n'
    cat "$work/times"
    ((code == 0)) || result=FAILED
    printf '\n== %s in %d s, with TEST_SEED=%s\n' "$result" "$SECONDS" "$TEST_SEED"
    rm -rf "$work"
}

# step NAME COMMAND...: runs it in a subshell, and notes its time. Do not call it in a condition, where bash ignores set -e.
step() {
    local begin=$SECONDS code result=
    printf '\n== %s\n' "$1"
    set +e
    (
        set -e
        "${@:2}"
    )
    code=$?
    set -e
    ((code == 0)) || result=': FAILED'
    printf '%6d s  %s%s\n' $((SECONDS - begin)) "$1" "$result" >> "$work/times"
    return "$code"
}

# start_step NAME COMMAND...: a step in the background. It has its own process group, so that finish can end all of it.
start_step() {
    set -m
    step "$@" < /dev/null > "$work/$1.log" 2>&1 &
    background[$1]=$!
    set +m
}

# join_step NAME: waits for that step, and prints its output.
join_step() {
    local code=0
    wait "${background[$1]}" || code=$?
    unset "background[$1]"
    cat "$work/$1.log"
    return "$code"
}

# install_debian PROGRAM:PACKAGE...: installs the packages of the missing programs.
install_debian() {
    local program missing=() as_root=(env DEBIAN_FRONTEND=noninteractive)
    for program in "$@"; do
        [[ -f ${program%:*} ]] || command -v "${program%:*}" > /dev/null || missing+=("${program#*:}")
    done
    if ((${#missing[@]} > 0)); then
        ((EUID == 0)) || as_root=(sudo "${as_root[@]}")
        "${as_root[@]}" apt-get update -qq
        "${as_root[@]}" apt-get install -y -qq --no-install-recommends "${missing[@]}"
    fi
}

# Installs the programs of the enum Program in test-support, and the linters.
install_programs() {
    install_debian chromium:chromium curl:curl dpkg-deb:dpkg /usr/sbin/nginx:nginx \
        openssl:openssl promtool:prometheus python3:python3 redis-server:redis-server script:bsdutils \
        /usr/bin/go:golang-go /usr/share/gocode/src/golang.org/x/mod/go.mod:golang-golang-x-mod-dev \
        pkcs11-tool:opensc softhsm2-util:softhsm2 /usr/share/doc/postgresql/copyright:postgresql \
        gcc:gcc /usr/include/pthread.h:libc6-dev /usr/sbin/pgbouncer:pgbouncer /usr/sbin/mariadbd:mariadb-server-core \
        /usr/share/doc/python3-django/copyright:python3-django /usr/share/doc/python3-psycopg2/copyright:python3-psycopg2 \
        sha256sum:coreutils shellcheck:shellcheck sqlite3:sqlite3 /usr/sbin/syslog-ng:syslog-ng-mod-http &
    local debian=$!
    micromamba create -q -y -p "$work/programs" -f .ci/environment.yml
    micromamba create -q -y -p "$work/python" -f clients/python/environment.yml
    [[ $(node --version 2> /dev/null) == v26.* ]] || micromamba create -q -y -p "$work/node" -c conda-forge nodejs=26
    wait "$debian"
    npm ci --ignore-scripts --no-audit --no-fund
}

# with_python COMMAND...: with the Python that has the packages of the client.
with_python() {
    PATH=$work/python/bin:$PATH "$@"
}

# find_jdk MAJOR: prints the directory of the first JDK of that major version, by its release file.
find_jdk() {
    local candidate
    for candidate in "${JAVA_HOME:-}" /usr/lib/jvm/* /opt/java/* "${HOME:-}"/.sdkman/candidates/java/*; do
        if [[ -x $candidate/bin/javac ]] && grep -qs "^JAVA_VERSION=\"$1[.\"]" "$candidate/release"; then
            echo "$candidate"
            return
        fi
    done
    return 1
}

# run_tests COMMAND...: runs a command of Maven. It fails if no test ran, and prints the logs of the classes that failed.
run_tests() {
    local code=0 log=$work/maven.log
    echo "$*"
    "$@" 2>&1 | tee "$log" || code=$?
    sed -nE 's/.*Tests run: .*Time elapsed: ([0-9,]+)[0-9.]* s.* -- in (.*)/\1 \2/p' "$log" | tr -d , |
        awk '{ printf "%6d s  %s\n", $1, $2 }' >> "$work/classes"
    if ((code != 0)); then
        print_failures "$log"
        return "$code"
    fi
    awk '/Tests run: .*Skipped: [0-9]+$/ { ran += $4 - $NF } END { exit ran == 0 }' "$log" || fail "No test ran in: $*"
}

# print_failures MAVEN_LOG: the log of each class that failed or whose JVM ended, up to its first failure.
print_failures() {
    local class file
    sed -nE -e 's/.*<<< (FAILURE|ERROR)! -- in ([[:alnum:]_.]+).*/\2/p' \
        -e 's/^\[ERROR\] (io\.blockdb\.[[:alnum:]_.]+)(\$[[:alnum:]_$]+)?$/\1/p' "$1" | sort -u |
        while read -r class; do
            for file in ./*/target/*-reports*/"$class"{,\$*}-output.txt; do
                if [[ -f $file ]]; then
                    printf '\n== %s, the last lines before the failure\n' "$file"
                    sed '/^--- failed: /q' "$file" | tail -n 1000 | cut -c 1-1000
                fi
            done
        done
    printf '\n== the failures\n'
    grep -aE -m 40 '^\[ERROR\] +[^ ]|reproduce with: ' "$1" | cut -c 1-500 || true
}

# Without a JDK 25 in the usual places, the build checks the one that Maven finds.
if jdk=$(find_jdk 25); then
    export JAVA_HOME=$jdk
fi
