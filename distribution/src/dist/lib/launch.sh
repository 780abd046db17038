# Functions that the launchers in bin/ share. They source this file. It is POSIX sh and runs before every command, so it
# uses builtins where possible: each process started here takes about a millisecond.

# resolve FILE: follows symbolic links and stores the absolute path without links in $resolved.
resolve() {
    resolved=$1
    while [ -h "$resolved" ]; do
        link=$(readlink "$resolved") || break
        case $link in
            /*) resolved=$link ;;
            *) resolved=${resolved%/*}/$link ;;
        esac
    done
    directory=$(cd "${resolved%/*}/" 2>/dev/null && pwd -P) || return 1
    resolved=${directory%/}/${resolved##*/}
}

# use_utf8: sets a UTF-8 locale. A JVM decodes its arguments and encodes file names with the encoding of the locale.
# Under LANG=C this destroys everything that is not ASCII, and no -D option changes that. The user's own UTF-8 locale
# does not help if this machine lacks it.
use_utf8() {
    for locale_directory in /usr/lib/locale/C.utf8 /usr/lib/locale/C.UTF-8; do
        if [ -d "$locale_directory" ]; then
            LC_ALL=C.UTF-8
            export LC_ALL
            return
        fi
    done
    if command -v locale >/dev/null 2>&1; then
        for candidate in C.UTF-8 en_US.UTF-8 "${LC_ALL:-}" "${LC_CTYPE:-}" "${LANG:-}"; do
            case $candidate in '') continue ;; esac
            case $(LC_ALL=$candidate locale charmap 2>/dev/null) in
                UTF-8 | utf8)
                    LC_ALL=$candidate
                    export LC_ALL
                    return
                    ;;
            esac
        done
    else
        LC_ALL=C.UTF-8 # musl always has it
        export LC_ALL
    fi
}

# unquote VALUE: removes the quotes from a value of a release file, and stores it in $unquoted.
unquote() {
    unquoted=${1#\"}
    unquoted=${unquoted%\"}
}

# try_java HOME NAME: accepts HOME if it has Java 17 or newer, and sets java_home, java_major, java_runtime (the exact
# build) and java_vendor. Otherwise adds the reason to $java_tried, for the error message. Reads HOME/release, because
# starting a JVM to ask for its version takes as long as a command.
try_java() {
    if ! [ -x "$1/bin/java" ]; then
        java_tried="$java_tried
  $2: no bin/java in it"
        return 1
    fi
    java_version='' java_runtime='' java_vendor=unknown java_variant=Hotspot
    if [ -r "$1/release" ]; then
        while IFS='=' read -r name value; do
            case $name in
                JAVA_VERSION) unquote "$value" && java_version=$unquoted ;;
                JAVA_RUNTIME_VERSION) unquote "$value" && java_runtime=$unquoted ;;
                IMPLEMENTOR) unquote "$value" && java_vendor=${unquoted%%[!A-Za-z0-9]*} ;;
                JVM_VARIANT) unquote "$value" && java_variant=$unquoted ;;
            esac
        done <"$1/release"
    fi
    if [ -z "$java_version" ]; then
        java_version=$("$1/bin/java" -version 2>&1 | sed -n 's/.* version "\([^"]*\)".*/\1/p' | head -n 1)
    fi
    java_major=${java_version%%[!0-9]*}
    if [ "${java_major:-0}" -lt 17 ]; then # also matches 1.8.0
        java_tried="$java_tried
  $2: Java ${java_version:-of unknown version}"
        return 1
    fi
    java_home=$1
    : "${java_runtime:=$java_version}"
}

# find_java: BLOCKDB_JAVA_HOME, then JAVA_HOME, then java on the PATH.
find_java() {
    java_tried=''
    if [ -n "${BLOCKDB_JAVA_HOME:-}" ] && try_java "$BLOCKDB_JAVA_HOME" "BLOCKDB_JAVA_HOME=$BLOCKDB_JAVA_HOME"; then
        return 0
    fi
    if [ -n "${JAVA_HOME:-}" ] && try_java "$JAVA_HOME" "JAVA_HOME=$JAVA_HOME"; then
        return 0
    fi
    if java_command=$(command -v java) && resolve "$java_command"; then
        directory=${resolved%/*}
        # Usually this is HOME/bin/java. A wrapper script of a version manager has no release file, so it is run to get
        # its version.
        try_java "${directory%/*}" "java on the PATH, $resolved" && return 0
    else
        java_tried="$java_tried
  no java on the PATH"
    fi
    echo "${0##*/}: no Java 17 or newer found. Looked at:$java_tried" >&2
    echo "Install a JDK 17 or newer, or set JAVA_HOME to where one is." >&2
    return 1
}

# find_jar PROGRAM HOME: stores the program's jar in $jar. Warns if one release was unpacked over another.
find_jar() {
    set -- "$2"/lib/blockdb-"$1"-*.jar
    for jar in "$@"; do :; done
    if [ $# -gt 1 ]; then
        echo "Warning: ${jar%/*} has $# releases, and ${jar##*/} runs. Unpack the one that you want into an empty directory." >&2
    fi
}

# read_user_options: stores in $user_options what the user tells the JVM, in variables and in the files that they name.
# Sets $options_from_pipe if such a file is a pipe, which can be read only once.
read_user_options() {
    options_from_pipe=''
    user_options=" ${JAVA_TOOL_OPTIONS:-} ${JDK_JAVA_OPTIONS:-} ${BLOCKDB_JAVA_OPTS:-} ${_JAVA_OPTIONS:-}"
    set -f
    for option in $user_options; do
        case $option in
            @*) file=${option#@} ;;
            -XX:VMOptionsFile=* | -XX:Flags=*) file=${option#*=} ;;
            *) continue ;;
        esac
        if [ -p "$file" ]; then options_from_pipe=yes; fi
        [ -f "$file" ] && [ -r "$file" ] || continue # the JVM reports that, and only it may read a pipe
        while IFS= read -r line || [ -n "$line" ]; do
            user_options="$user_options ${line%%#*}"
        done <"$file"
    done
    set +f
}

# prefer OPTION...: adds -XX options to $java_options, except those that the user has set. The JVM would let them
# override the user's JAVA_TOOL_OPTIONS and JDK_JAVA_OPTIONS.
prefer() {
    for option in "$@"; do
        name=${option#-XX:}
        name=${name#[+-]}
        case $user_options in
            *[:\ +-]"${name%%=*}"*) ;;
            *) java_options="$java_options $option" ;;
        esac
    done
}

# prefer_collector OPTION: adds it unless the user has chosen a collector. The JVM does not start with two.
prefer_collector() {
    case $user_options in
        *+UseSerialGC* | *+UseParallelGC* | *+UseG1GC* | *+UseZGC* | *+UseShenandoahGC* | *+UseEpsilonGC*) ;;
        *+AggressiveHeap*) ;; # chooses the parallel collector
        *) prefer "$1" ;;
    esac
}

# prefer_huge_pages: puts heap and compiled code into huge pages, if Linux offers them and the collector is ours. A server
# that waits between requests otherwise spends much of its time on translating addresses.
prefer_huge_pages() {
    modes=/sys/kernel/mm/transparent_hugepage/enabled
    [ -r $modes ] && read -r modes <$modes || return 0
    case $user_options in *LargePages*) return 0 ;; esac
    case "$modes $java_options" in
        *'[never]'*) ;;
        *+UseG1GC*) prefer -XX:+UseTransparentHugePages ;;
    esac
}

# user_chose_archive: whether the user's options decide about class archives. JDK 25 does not start with them and ours.
user_chose_archive() {
    case $user_options in
        *-Xshare:* | *SharedArchiveFile=* | *SharedClassListFile=* | *DumpLoadedClassList=*) ;;
        *ArchiveClassesAtExit=* | *AOTCache* | *AOTMode=* | *AOTConfiguration=*) ;;
        *) return 1 ;;
    esac
}

# user_chose_small_heap: whether the user's last -Xmx is below 64 MB.
user_chose_small_heap() {
    case $user_options in
        *-Xmx[0-9]*) heap_size=${user_options##*-Xmx} ;;
        *) return 1 ;;
    esac
    heap_number=${heap_size%%[!0-9]*}
    case ${heap_size#"$heap_number"} in
        [gGtT]*) return 1 ;;
        [mM]*) heap_limit=64 ;;
        [kK]*) heap_limit=65536 ;;
        *) heap_limit=67108864 ;;
    esac
    [ "${heap_number:-0}" -lt "$heap_limit" ]
}

# java_flags WORK: stores the JVM options for one command in $java_options. WORK is short (compile little, start fast),
# long, or server. A server uses half of the memory of the machine or container for the heap, and leaves the rest for
# cached files. It ends when it runs out of memory, so that a supervisor can restart it, and it writes no performance
# data to a file.
java_flags() {
    java_options='-Dfile.encoding=UTF-8 -Dstdin.encoding=UTF-8 -Dstdout.encoding=UTF-8 -Dstderr.encoding=UTF-8'
    java_options="$java_options -Dsun.stdout.encoding=UTF-8 -Dsun.stderr.encoding=UTF-8"
    java_options="$java_options -Dchronicle.analytics.disable=true"
    read_user_options
    case $1 in
        short)
            prefer_collector -XX:+UseSerialGC
            prefer -XX:TieredStopAtLevel=1 -XX:-UsePerfData
            ;;
        long) prefer_collector -XX:+UseParallelGC ;;
        server)
            prefer_collector -XX:+UseG1GC
            prefer -XX:MaxRAMPercentage=50 -XX:+ExitOnOutOfMemoryError -XX:+PerfDisableSharedMem
            # With its default limits for inlining, the JIT compiler keeps a processor busy for a long time after a start.
            prefer -XX:FreqInlineSize=100 -XX:InlineSmallCode=1000 -XX:MaxInlineLevel=9
            # What survives one collection is mostly the memtable and the Raft log, so copying it again only lengthens the
            # pauses.
            prefer -XX:MaxTenuringThreshold=1
            # Otherwise loading classes triggers a collection that shrinks the heap, after which G1 marks it again and again.
            prefer -XX:MetaspaceSize=256m
            prefer_huge_pages
            ;;
    esac
    # While another thread works on LZ4 or gzip, these JDKs cannot collect. After two tries they report a full heap.
    if [ "$java_major" -lt 22 ]; then
        java_options="$java_options -XX:+UnlockDiagnosticVMOptions"
        prefer -XX:GCLockerRetryAllocationCount=100
    fi
    if [ "$java_major" -ge 23 ]; then # Chronicle Bytes works on memory through Unsafe
        java_options="$java_options --sun-misc-unsafe-memory-access=allow"
    fi
    if [ "$java_major" -ge 25 ]; then
        prefer -XX:+UseCompactObjectHeaders
    fi
}

# archive_names HOME PROGRAM: sets the possible paths of the class-data archive of cli or server: $archive_home in
# the installation and $archive_user in the user's cache (may be empty). The file $archive.key beside an archive records
# from what it was made, and must equal $archive_key. So a moved installation, a replaced jar or another JVM never uses
# a wrong archive, which JDK 17 would ignore silently forever.
archive_names() {
    case $java_variant in
        Hotspot | HotSpot | hotspot | Server | server) ;;
        *) return 1 ;;
    esac
    if [ "$java_major" -ge 25 ]; then archive_type=aot; else archive_type=jsa; fi
    archive_name=$2-$java_runtime-$java_vendor.$archive_type
    archive_home=$1/lib/cds/$archive_name
    archive_user=''
    user_cache=${XDG_CACHE_HOME:-${HOME:+$HOME/.cache}}
    case $user_cache in
        /*)
            # The path itself cannot be a file name.
            if ! [ -d "$1/lib/cds" ] || ! [ -r "$archive_home" ]; then
                path_sum=$(printf '%s' "$1" | cksum)
                archive_user=$user_cache/blockdb/cds/${path_sum%% *}-$archive_name
            fi
            ;;
    esac
    archive_key="$java_runtime $java_vendor
$(wc -c "$1"/lib/*.jar)"
}

# archive_valid ARCHIVE HOME: whether the archive exists, was made from these jars, and is not older than any of them.
archive_valid() {
    [ -n "$1" ] && [ -r "$1" ] && [ -r "$1.key" ] || return 1
    [ "$(cat "$1.key")" = "$archive_key" ] || return 1 # the builtin read makes a system call for each byte
    for jar in "$2"/lib/*.jar; do
        [ "$jar" -nt "$1" ] && return 1
    done
    return 0
}

# may_make_archive: whether an archive can be made: there is a writable place, and making it there has not failed
# before.
may_make_archive() {
    for candidate in "$archive_home" "$archive_user"; do
        [ -n "$candidate" ] || continue
        place=${candidate%/*}
        while [ -n "$place" ] && ! [ -e "$place" ]; do
            place=${place%/*}
        done
        if [ -d "$place/" ] && [ -w "$place/" ]; then
            ! [ -e "$candidate.failed" ]
            return
        fi
    done
    return 1
}

# use_archive HOME PROGRAM WORK: stores in $archive_option the option for the archive of cli or server, if there is one.
# Otherwise makes it in the background for later runs. That is tried once; run blockdb-cds to see an error.
use_archive() {
    archive_option=''
    # The JVM then ignores an archive that does not match its flags, without a message.
    java_options="$java_options -Xlog:cds*=off"
    if [ "$java_major" -ge 25 ]; then java_options="$java_options -Xlog:aot*=off"; fi
    [ "${BLOCKDB_CDS:-on}" != off ] && ! user_chose_archive && archive_names "$1" "$2" || return 0
    # With an AOT cache, the JVM loads all of its classes into the heap before the program runs. If they do not fit, it
    # hangs or exits with 1, which is also the code for a damaged ledger.
    if [ "$archive_type" = aot ] && user_chose_small_heap; then return; fi
    for archive in "$archive_home" "$archive_user"; do
        if archive_valid "$archive" "$1"; then
            case $archive_type in
                aot) archive_option=-XX:AOTCache=$archive ;;
                *) archive_option=-XX:SharedArchiveFile=$archive ;;
            esac
            # A damaged archive crashes the JVM, unless it compares the checksums. That is too slow for short commands.
            if [ "$3" != short ]; then prefer -XX:+VerifySharedSpaces; fi
            return
        fi
    done
    # A service or a container may have no memory for a second JVM.
    if [ "$2" = server ] && { [ $$ = 1 ] || ! [ -w "$1/lib" ]; }; then return; fi
    if [ "${BLOCKDB_CDS:-on}" = on ] && may_make_archive; then
        # The subshell ends at once, so that the JVM inherits no child.
        (JAVA_HOME=$java_home BLOCKDB_JAVA_HOME='' nice -n 19 "$1/bin/blockdb-cds" "$2" </dev/null >/dev/null 2>&1 &)
    fi
}
