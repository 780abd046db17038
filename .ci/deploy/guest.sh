# shellcheck shell=bash
# Runs a copy of the Debian guest of make-guest in QEMU, under software emulation. The guest can open no connection to the
# outside. The tests reach it with SSH, through a port on 127.0.0.1.

# shellcheck source=.ci/deploy/common.sh
source "$(dirname "${BASH_SOURCE[0]}")/common.sh"

# The optimising compiler would keep the emulated processors busy for minutes after each start. With it, jlink has also crashed
# there, at the entry of a compiled method, which the JVM patches while other threads run.
# shellcheck disable=SC2034 # used by the tests
guest_java_options=-XX:TieredStopAtLevel=1

drives=()

# create_guest FOLDER: FOLDER is that of make-guest.
create_guest() {
    [[ -f $1/system.img ]] || fail "$1 has no guest. Run: .ci/deploy/make-guest $1"
    cp --sparse=always "$1"/{system.img,vmlinuz,initrd.img,key} .
    drives=(-drive 'file=system.img,format=raw,if=virtio')
}

# add_disk NAME: an empty disk. The guest calls the first one /dev/vdb.
add_disk() {
    truncate -s 1G "$1.img"
    drives+=(-drive "file=$1.img,format=raw,if=virtio")
}

guest_ssh() {
    ssh -F none -i "$work/key" -p "$ssh_port" -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR \
        -o BatchMode=yes -o ConnectTimeout=20 -o ControlPath="$work/ssh" root@127.0.0.1 "$@"
}

# guest SCRIPT: runs it in the guest's bash, which ends at the first error. Standard input is passed on.
guest() {
    guest_ssh "set -eo pipefail; export BLOCKDB_CDS=off AWS_EC2_METADATA_DISABLED=true; $1"
}

# in_guest SCRIPT: the same for a step of the test, which it prints.
in_guest() {
    say "$1"
    guest "$1" < /dev/null || fail "exit code $?. The guest's log ends with:"$'\n'"$(guest 'journalctl -b -n 40' < /dev/null)"
}

# copy_to_guest FOLDER TARGET
copy_to_guest() {
    tar -c -C "$1" --exclude=./lib/cds . | guest "mkdir -p $2; tar -x --no-same-owner -C $2"
}

# copy_from_guest FOLDER TARGET
copy_from_guest() {
    rm -rf "$2"
    mkdir -m 700 "$2"
    guest "tar -c -C $1 ." < /dev/null | tar -x --no-same-owner -C "$2"
}

find_ssh_port() {
    ssh_port=$(ss -Hltnp | sed -nE "s/.*127\.0\.0\.1:([0-9]+) .*pid=$qemu,.*/\1/p")
    [[ -n $ssh_port ]]
}

boot() {
    qemu-system-x86_64 -accel tcg,thread=multi -cpu Nehalem -smp 2 -m 4G -nodefaults -display none -no-reboot \
        -serial file:console.log -device virtio-rng-pci "${drives[@]}" \
        -nic user,model=virtio-net-pci,restrict=on,hostfwd=tcp:127.0.0.1:0-:22 \
        -kernel vmlinuz -initrd initrd.img -append 'root=/dev/vda rw console=ttyS0 quiet mitigations=off' &
    qemu=$!
    await find_ssh_port
    # All later commands share this connection, which ends with the guest.
    rm -f ssh
    await guest_ssh -o ControlMaster=yes -o ControlPersist=yes true
    say "the guest has booted"
}

reboot_guest() {
    say "reboot"
    # The guest may end the connection before it has answered.
    guest 'systemctl reboot' < /dev/null || true
    wait "$qemu"
    boot
}

# Loses what the guest had only in its page cache. What it has sent to a disk stays, even if it was not flushed.
cut_power() {
    kill -9 "$qemu"
    wait "$qemu" 2> /dev/null || true
}

# await_ready URL
await_ready() {
    await guest "curl -sSf -m 60 $1/health/ready"
}
