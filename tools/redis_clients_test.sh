#!/bin/sh
# Tries the packaged server with redis-cli, redis-py and node-redis, as far as they are installed:
#
#   mvn -q -B -DskipTests -Predis-clients verify
#
# PYTHONPATH and NODE_PATH may name folders that have the last two: pip install --target DIR redis; npm install --prefix
# DIR redis (then DIR/node_modules). The tests of the build use Jedis and Lettuce.
set -eu
cd "$(dirname "$0")/.."
data=$(mktemp -d)
port=${REDIS_PORT-16379}
target/blockdb/bin/blockdb-server --data-dir "$data/db" --port "$((port + 1))" --redis-port "$port" > "$data/log" 2>&1 &
server=$!
trap 'kill "$server"; wait; rm -rf "$data"' EXIT
until grep -qs listening "$data/log"; do
    kill -0 "$server" || { cat "$data/log" >&2; exit 1; }
    sleep 0.2
done

expect() {
    [ "$2" = "$3" ] || { echo "$1: expected '$3', got '$2'" >&2; exit 1; }
}

if command -v redis-cli > /dev/null; then
    for protocol in -2 -3; do
        expect redis-cli "$(redis-cli $protocol -p "$port" set cli one)" OK
        expect redis-cli "$(redis-cli $protocol -p "$port" get cli)" one
        expect redis-cli "$(redis-cli $protocol -p "$port" --scan --pattern 'cl*')" cli
    done
    redis-benchmark -p "$port" -t ping,set,get,incr,mset -n 1000 -q > /dev/null
    echo "redis-cli and redis-benchmark: passed"
else
    echo "redis-cli: skipped, it is not on the PATH"
fi

if python3 -c 'import redis' 2> /dev/null; then
    python3 - "$port" << 'END'
import sys
import redis

for protocol in (2, 3):
    client = redis.Redis(port=int(sys.argv[1]), protocol=protocol, decode_responses=True)
    client.delete("py", "n")
    assert client.set("py", "one", ex=100) and client.get("py") == "one" and client.ttl("py") > 90
    assert client.pipeline().incr("n").incr("n").get("n").execute() == [1, 2, "2"]
    assert client.transaction(lambda pipe: (pipe.get("n"), pipe.multi(), pipe.set("n", 5)), "n") == [True]
    assert "py" in set(client.scan_iter("p*"))
    listener = client.pubsub(ignore_subscribe_messages=True)
    listener.subscribe("news")
    listener.get_message(timeout=5)
    client.publish("news", "hello")
    assert listener.get_message(timeout=5)["data"] == "hello"
print("redis-py " + redis.__version__ + ": passed")
END
else
    echo "redis-py: skipped, python3 does not have it"
fi

if node -e 'require("redis")' 2> /dev/null; then
    node - "$port" << 'END'
const assert = require('assert');
const { createClient } = require('redis');

(async () => {
  for (const RESP of [2, 3]) {
    const client = await createClient({ url: `redis://127.0.0.1:${process.argv[2]}`, RESP }).connect();
    assert.equal(await client.set('node', 'one'), 'OK');
    assert.deepEqual(await client.mGet(['node', 'none']), ['one', null]);
    assert.deepEqual(await client.multi().set('m', '1').incr('m').exec(), ['OK', 2]);
    const listener = await client.duplicate().connect();
    const message = new Promise(resolve => {
      listener.subscribe('news', resolve).then(() => client.publish('news', 'hello'));
    });
    assert.equal(await message, 'hello');
    await listener.close();
    await client.close();
  }
  console.log('node-redis: passed');
})();
END
else
    echo "node-redis: skipped, node does not have it"
fi
