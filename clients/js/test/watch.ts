import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { BlockDb } from "blockdb";
import { single } from "./servers.js";
import { all, base64, Front, gate, keysOf, type Outcome, problem } from "./support.js";

const headers = { "Content-Type": "text/event-stream" };
const stream = (...events: string[]) => ({ status: 200, headers, body: events.join("\n\n") + "\n\n" });

function event(sequence: number, key: string, more = {}): string {
  const data = { table: "default", key: base64(key), encoding: "base64", sequence_number: sequence, ...more };
  return `event: entry\nid: after-${key}\ndata: ${JSON.stringify(data)}`;
}

describe("watch", { timeout: 120_000 }, () => {
  test("it delivers what is written after it has resolved, and continues behind an event", async () => {
    const { db } = await single;
    const options = { table: "versions", prefix: "w/" };
    await db.put("w/before", "v", { table: "versions" });
    const changes = await db.watch(options);
    await db.put("w/a", "1", { table: "versions" });
    await db.put("elsewhere", "1", { table: "versions" });
    await db.delete("w/a", { table: "versions" });
    const [put, deletion] = await all(changes, 2);
    assert.deepEqual([put.text(), Boolean(put.proof), deletion.deleted], ["1", true, true]);
    assert.equal((await all(await db.watch({ ...options, after: put.eventId }), 1))[0].sequence, deletion.sequence);
    assert.equal(await keysOf(await db.watch({ ...options, from: 0 }), 2), "w/before w/a");
  });

  test("it marks the end of each batch", async () => {
    const { db } = await single;
    const options = { table: "versions", prefix: "ends/a" };
    const changes = await db.watch(options);
    await db.batch(
      ["ends/a1", "ends/a2", "ends/b"].map((key) => ({ type: "put", key, value: "v" })),
      { table: "versions" },
    );
    await db.put("ends/a3", "v", { table: "versions" });
    const ends = (await all(changes, 3)).map((change) => change.batchEnd);
    assert.deepEqual(ends, [false, true, true]);
  });

  test("nothing is lost or repeated if each connection breaks within an event", async (t) => {
    const { db, url, keys } = await single;
    const front = await Front.start(t, url);
    const written = gate();
    front.on("/watch", async (asked) => {
      const reader = (await front.send(asked)).body?.pipeThrough(new TextDecoderStream()).getReader();
      // The first connection brings only the position. Each other one brings one entry and a part of the next.
      const end = asked.headers["last-event-id"] ? /^.*?data: .*?\n\n.*?data: \{/s : /^.*?\n\n/s;
      let body = "";
      while (!end.test(body)) {
        body += (await reader?.read())?.value;
      }
      await reader?.cancel();
      return (response) =>
        response.writeHead(200, headers).write(end.exec(body)?.[0], () => written.opened.then(() => response.end()));
    });
    const changes = await new BlockDb(front.url, { keys }).watch({ table: "broken" });
    await db.batch(
      [..."abcde"].map((key) => ({ type: "put", key, value: key })),
      { table: "broken" },
    );
    written.open();
    assert.equal(await keysOf(changes, 4), "a b c d");
    assert.equal(front.asked.filter((asked) => asked.path.includes("/watch")).length, 5);
  });

  test("it drops repeated entries, outlasts passing failures, and ends at a refusal", async (t) => {
    const front = await Front.start(t);
    const error = (status: number, name: string) => `event: error\ndata: ${problem(status, name).body}`;
    const outcomes: Outcome[] = [
      stream("id: start", event(1, "a"), ": heartbeat", error(429, "RateLimited")),
      problem(503, "NotReady"),
      (response) => response.writeHead(200, headers).write("id: silent\n\n"),
      stream(event(1, "a"), event(2, "b").replaceAll("\n", "\r\n"), error(409, "Conflict")),
    ];
    front.answer = () => outcomes[Math.min(front.asked.length, outcomes.length) - 1];
    const changes = await new BlockDb(front.url).watch({ from: 0, maxSilence: 300 });
    assert.deepEqual(
      [(await changes.next()).value?.eventId, (await changes.next()).value?.eventId],
      ["after-a", "after-b"],
    );
    await assert.rejects(changes.next(), { code: "Conflict", status: 409 });
    assert.deepEqual(
      front.asked.slice(0, 3).map((asked) => asked.headers["last-event-id"]),
      [undefined, "after-a", "after-a"],
    );
  });

  test("a signal or return closes the connection", async (t) => {
    const front = await Front.start(t);
    const db = new BlockDb(front.url);
    let closed = gate();
    front.answer = () => (response) => response.on("close", closed.open).writeHead(200, headers).write("id: start\n\n");
    await (await db.watch()).return();
    await closed.opened;
    closed = gate();
    const controller = new AbortController();
    const waiting = (await db.watch({ signal: controller.signal })).next();
    controller.abort();
    await assert.rejects(waiting, { name: "AbortError" });
    await closed.opened;
  });

  test("it refuses a forged entry, and a real one that was not asked for", async (t) => {
    const { db, url, keys } = await single;
    const { sequence } = await db.put("watched", "real");
    const front = await Front.start(t, url);
    const lied = new BlockDb(front.url, { keys });
    front.on("/watch", () => stream(event(sequence, "watched", { value: base64("forged") })));
    await assert.rejects((await lied.watch()).next(), { name: "UnprovedError", message: /no receipt confirms/ });
    front.on("/watch", () => stream(event(sequence, "watched")));
    for (const options of [{ table: "other" }, { key: "watch" }, { prefix: "x" }, { from: sequence + 1 }]) {
      await assert.rejects((await lied.watch(options)).next(), /not asked for/);
    }
  });
});
