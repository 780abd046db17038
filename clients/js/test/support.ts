import { createHash } from "node:crypto";
import { once } from "node:events";
import { createServer, type IncomingHttpHeaders, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import type { TestContext } from "node:test";
import type { Entry } from "blockdb";

export interface Asked {
  /** With the query. */
  path: string;
  headers: IncomingHttpHeaders;
  body: string;
}

export interface Reply {
  status: number;
  body: string;
  headers?: Record<string, string>;
}

/** "cut" closes the connection. A function writes the answer itself. */
export type Outcome = Reply | "cut" | ((response: ServerResponse) => void);

/** A server in this process that answers as the test says. It can pass a request on to a real server. */
export class Front {
  readonly asked: Asked[] = [];
  readonly #target?: string;
  url = "";
  answer: (asked: Asked) => Outcome | Promise<Outcome> = (asked) => this.passOn(asked);

  private constructor(target?: string) {
    this.#target = target;
  }

  static async start(test: TestContext, target?: string): Promise<Front> {
    const front = new Front(target);
    const server = createServer(async (request, response) => {
      const asked = { path: request.url ?? "", headers: request.headers, body: await text(request) };
      front.asked.push(asked);
      const outcome = await front.answer(asked);
      if (outcome === "cut") {
        response.destroy();
      } else if (typeof outcome === "function") {
        outcome(response);
      } else {
        response
          .writeHead(outcome.status, { "Content-Type": "application/json", ...outcome.headers })
          .end(outcome.body);
      }
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    test.after(() => server.close().closeAllConnections());
    front.url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    return front;
  }

  send({ path, headers, body }: Asked, signal?: AbortSignal): Promise<Response> {
    const kept = Object.entries(headers).filter(([name]) =>
      /^(accept|content-type|idempotency-key|last-event-id)$/.test(name),
    );
    const init = {
      method: body ? "POST" : "GET",
      body: body || undefined,
      headers: kept as [string, string][],
      signal,
    };
    return fetch(this.#target + path, init);
  }

  async passOn(asked: Asked): Promise<Reply> {
    const response = await this.send(asked);
    return { status: response.status, body: await response.text() };
  }

  /** Answers the requests whose path has a text in its own way, and passes the others on. */
  on(part: string, answer: Front["answer"]): void {
    this.answer = (asked) => (asked.path.includes(part) ? answer(asked) : this.passOn(asked));
  }

  /** Changes the real answers to the requests whose path has a text. */
  alter(part: string, change: (body: string) => string): void {
    this.on(part, async (asked) => {
      const reply = await this.passOn(asked);
      return { ...reply, body: change(reply.body) };
    });
  }
}

export function problem(status: number, error: string, more = {}, headers = {}): Reply {
  const type = `urn:blockdb:problem:${error}`;
  return {
    status,
    body: JSON.stringify({ type, status, success: false, error, message: "as the test says", ...more }),
    headers,
  };
}

export const base64 = (bytes: string | Uint8Array) => Buffer.from(bytes).toString("base64");

export async function all<T>(items: AsyncIterable<T>, most = Infinity): Promise<T[]> {
  const list: T[] = [];
  for await (const item of items) {
    if (list.push(item) === most) {
      break;
    }
  }
  return list;
}

export async function keysOf(entries: AsyncIterable<Entry>, most?: number): Promise<string> {
  return (await all(entries, most)).map((entry) => entry.keyText()).join(" ");
}

/** A key that belongs to this one of two shards. */
export function keyIn(table: string, shard: number): string {
  const shardOf = (key: string) => createHash("sha256").update(`${table}\0${key}`).digest()[1] % 2;
  return String([..."abcdefghijklmnopqrstuvwxyz"].find((key) => shardOf(key) === shard));
}

/** A promise that the test resolves. */
export function gate(): { opened: Promise<void>; open: () => void } {
  let open = () => {};
  const opened = new Promise<void>((resolve) => {
    open = resolve;
  });
  return { opened, open };
}
