import { Fields, parseJson, toBase64, toBytes, toText } from "./codec.js";
import {
  BlockDbError,
  MalformedAnswerError,
  messageOf,
  OutcomeUnknownError,
  RefusedError,
  UnreachableError,
} from "./errors.js";

export interface HttpOptions {
  /** An API token, or a function that is called before each attempt and may return a renewed one. */
  token?: string | (() => string | Promise<string>);
  /** The name and the password of a principal, instead of a token. */
  login?: { username: string; password: string };
  /** Sends the requests instead of the global `fetch`, for example with certificates of your own. */
  fetch?: (url: string, init: RequestInit) => Promise<Response>;
  /** How many milliseconds one attempt may take. Default: 15,000. */
  timeout?: number;
  /** No attempt starts later than this many milliseconds after the first one. Default: 60,000. */
  retryFor?: number;
  /** A longer answer is refused. Default: 64 MiB. */
  maxAnswerBytes?: number;
}

export interface CallOptions {
  /** Ends the call with the signal's reason. A write that may have arrived ends with an `OutcomeUnknownError`. */
  signal?: AbortSignal;
}

export type Query = Record<string, string | number | boolean | Uint8Array | undefined>;

export interface Call extends CallOptions {
  /** Below /api/v1/. */
  path: string;
  query?: Query;
  /** Makes it a POST. */
  body?: object;
  headers?: Record<string, string>;
  /** Whether the call writes, and if so, whether it may arrive twice. */
  write?: "repeatable" | "once";
  retryFor?: number;
  requestId?: string;
}

/** Failures of Node's fetch before it has sent anything. A browser does not tell, so there each request may have arrived. */
const NOT_CONNECTED = /^(ECONNREFUSED|ENOTFOUND|EAI_AGAIN|UND_ERR_CONNECT_TIMEOUT)$/;
const NO_HANDSHAKE = /CERT|^UNABLE_TO_VERIFY|^ERR_SSL_(WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG)$/;
const TIMER_MAX = 2 ** 31 - 1;

/** The route of a key. The key travels in base64, because fetch removes segments such as ".." from a path. */
export function keyRoute(route: string, table: string, key: Uint8Array, query: Query = {}): Call {
  return { path: `${route}/${encodeURIComponent(toBase64(key))}`, query: { table, encoding: "base64", ...query } };
}

/** Whether the server, or a proxy before it, cannot answer now but may soon. */
export function isPassing({ status, reason }: RefusedError): boolean {
  return [408, 429, 502, 503, 504].includes(status) || reason === "TRANSACTION_BUSY";
}

/** Reads the body of an answer that is no success. */
export function refusalOf(status: number, text: string, retryAfter?: string | null): RefusedError {
  const wait = /^\d+$/.test(retryAfter ?? "") ? Number(retryAfter) * 1000 : undefined;
  try {
    const fields = new Fields(parseJson(text));
    const reason = fields.textIfAny("reason") ?? fields.textIfAny("state");
    const { operations = fields.has("operation") ? [fields.count("operation")] : [], retry_safe } = fields.all;
    return new RefusedError({
      status,
      // An unknown route usually means a wrong path in the server's address, and never that a key is absent.
      code: reason === "NO_SUCH_PATH" ? "HTTP" : fields.text("error"),
      message: fields.text("message"),
      reason,
      operations: (operations as unknown[]).map(Number),
      currentSequence: fields.countIfAny("current_sequence"),
      retrySafe: retry_safe !== false,
      retryAfter: wait,
    });
  } catch {
    const excerpt = text.slice(0, 200).replace(/[\p{Cc}\s]+/gu, " ");
    return new RefusedError({
      status,
      code: "HTTP",
      message: `not an answer from BlockDB: ${excerpt}`,
      retryAfter: wait,
    });
  }
}

/** The pauses between attempts. They double, and half of each is random, so that clients do not return together. */
export class Backoff {
  readonly #end: number;
  #next = 50;

  constructor(retryFor: number) {
    this.#end = performance.now() + retryFor;
  }

  /** Waits before the next attempt. Throws the failure if it is time to give up. */
  async pauseAfter(failure: unknown, signal?: AbortSignal): Promise<void> {
    const asked = (failure instanceof RefusedError && failure.retryAfter) || 0;
    const pause = Math.max(asked, (this.#next * (1 + Math.random())) / 2);
    this.#next = Math.min(2 * this.#next, 2000);
    signal?.throwIfAborted();
    if (performance.now() + pause > this.#end) {
      throw failure;
    }
    await new Promise<void>((resolve) => {
      const wake = () => {
        clearTimeout(timer);
        signal?.removeEventListener("abort", wake);
        resolve();
      };
      const timer = setTimeout(wake, Math.min(pause, TIMER_MAX));
      signal?.addEventListener("abort", wake);
    });
    signal?.throwIfAborted();
  }
}

/** One request and its answer. Whoever makes it must close it. */
export class Exchange {
  readonly #controller = new AbortController();
  readonly #options: HttpOptions;
  readonly #call: Call;
  readonly server: string;

  constructor(server: string, call: Call, options: HttpOptions) {
    call.signal?.throwIfAborted();
    this.server = server;
    this.#call = call;
    this.#options = options;
    call.signal?.addEventListener("abort", this.close);
  }

  readonly close = (): void => {
    this.#call.signal?.removeEventListener("abort", this.close);
    this.#controller.abort();
  };

  /** Runs a step that waits for the network. Whatever ends it becomes an `UnreachableError`. */
  async within<T>(milliseconds: number, step: () => Promise<T>): Promise<T> {
    const late = () => this.#controller.abort(new Error(`no answer within ${milliseconds} ms`));
    const timer = setTimeout(late, Math.min(milliseconds, TIMER_MAX));
    try {
      return await step();
    } catch (error) {
      const cause = (error instanceof Error && error.cause) || error;
      const why = messageOf(cause) || codeOf(cause);
      throw new UnreachableError(`${this.server}/api/v1/${this.#call.path.split("/")[0]}: ${why}`, cause);
    } finally {
      clearTimeout(timer);
    }
  }

  request(authorization: string | undefined): Promise<Response> {
    const { path, query = {}, body, headers, requestId } = this.#call;
    const parameters = Object.entries(query).flatMap(([name, value]) =>
      value === undefined || value === false
        ? []
        : `${name}=${encodeURIComponent(value instanceof Uint8Array ? toBase64(value) : value)}`,
    );
    const send = this.#options.fetch ?? fetch;
    return send(`${this.server}/api/v1/${path}${parameters.length > 0 ? "?" : ""}${parameters.join("&")}`, {
      method: body ? "POST" : "GET",
      body: body && JSON.stringify(body),
      headers: {
        Accept: "application/json",
        ...(body && { "Content-Type": "application/json" }),
        ...(authorization && { Authorization: authorization }),
        ...(requestId && { "Idempotency-Key": requestId }),
        ...headers,
      },
      redirect: "manual",
      signal: this.#controller.signal,
    });
  }
}

function codeOf(cause: unknown): string {
  return cause instanceof Error && "code" in cause ? String(cause.code) : "";
}

/** Judges a failed attempt: whether it may have been carried out, and whether another one may end differently. */
function judge(failure: BlockDbError, call: Call): { arrived: boolean; useful: boolean } {
  if (!(failure instanceof RefusedError)) {
    const code = codeOf(failure.cause);
    return { arrived: !NOT_CONNECTED.test(code) && !NO_HANDSHAKE.test(code), useful: !NO_HANDSHAKE.test(code) };
  }
  const { status, code, retrySafe } = failure;
  if (status === 502 || status === 504 || (status === 500 && call.write)) {
    return { arrived: true, useful: !call.write || retrySafe };
  }
  // BlockDB answers 503 only if nothing was written. A proxy may not know.
  return { arrived: status === 503 && code === "HTTP", useful: isPassing(failure) };
}

/**
 * Whether the ledger or the request itself has caused a refusal, so that no earlier attempt has written either. That a key
 * exists is not enough without a request id: a caller who may not read hears that also of the value of its own attempt.
 */
function isFinal(failure: BlockDbError, call: Call): boolean {
  return (
    failure instanceof RefusedError &&
    failure.code !== "HTTP" &&
    failure.status < 500 &&
    ![401, 403].includes(failure.status) &&
    !isPassing(failure) &&
    (call.requestId !== undefined || (failure.status !== 404 && failure.code !== "DuplicateKey"))
  );
}

/** Sends calls to one of several servers, and repeats them if that is safe and useful. */
export class Http {
  readonly #servers: string[];
  readonly #options: HttpOptions;
  readonly timeout: number;
  readonly retryFor: number;
  readonly maxAnswerBytes: number;
  #current = 0;

  constructor(servers: readonly string[], options: HttpOptions) {
    this.#servers = servers.map((server) => {
      if (!/^https?:\/\/[^?#@]+$/.test(server)) {
        throw new TypeError("an address must look like http://localhost:8080, without a query or a password");
      }
      return new URL(server).href.replace(/\/+$/, "");
    });
    this.#options = options;
    this.timeout = options.timeout ?? 15_000;
    this.retryFor = options.retryFor ?? 60_000;
    this.maxAnswerBytes = options.maxAnswerBytes ?? 64 << 20;
    if (servers.length === 0 || (options.token && options.login)) {
      throw new TypeError("a client needs at least one address, and takes a token or a login, not both");
    }
    if (!(this.timeout > 0 && this.maxAnswerBytes > 0 && this.retryFor >= 0)) {
      throw new TypeError("timeout and maxAnswerBytes must be positive numbers, and retryFor must not be negative");
    }
  }

  async authorization(): Promise<string | undefined> {
    const { token, login } = this.#options;
    if (login) {
      return `Basic ${toBase64(toBytes(`${login.username}:${login.password}`, "the login"))}`;
    }
    const text = typeof token === "function" ? await token() : token;
    if (text !== undefined && !/^[!-~]+$/.test(text)) {
      throw new TypeError("a token must be printable ASCII without spaces or line feeds");
    }
    return text && `Bearer ${text}`;
  }

  exchange(call: Call): Exchange {
    return new Exchange(this.#servers[this.#current], call, this.#options);
  }

  /** Moves on to the next server, unless another call has done so. */
  avoid(server: string): void {
    if (this.#servers[this.#current] === server) {
      this.#current = (this.#current + 1) % this.#servers.length;
    }
  }

  async bodyOf(response: Response): Promise<Uint8Array> {
    const pieces: Uint8Array[] = [];
    const reader = response.body?.getReader();
    let length = 0;
    for (let piece = await reader?.read(); piece?.value; piece = await reader?.read()) {
      pieces.push(piece.value);
      length += piece.value.length;
      if (length > this.maxAnswerBytes) {
        throw new Error(`the answer has more than ${this.maxAnswerBytes} bytes`);
      }
    }
    const body = new Uint8Array(length);
    pieces.reduce((at, piece) => {
      body.set(piece, at);
      return at + piece.length;
    }, 0);
    return body;
  }

  /** Like `send`, for an answer that is a JSON object with `success`. */
  json<T>(call: Call, read: (fields: Fields) => T): Promise<T> {
    return this.send(call, (text) => read(Fields.ofSuccess(text)));
  }

  /** Sends a call until it is answered. Whatever `read` throws means that the answer is malformed. */
  async send<T>(call: Call, read: (text: string) => T): Promise<T> {
    const backoff = new Backoff(call.retryFor ?? this.retryFor);
    let mayHaveArrived = false;
    let renewed = false;
    try {
      for (;;) {
        const authorization = await this.authorization();
        const exchange = this.exchange(call);
        try {
          return await this.#attempt(exchange, authorization, read);
        } catch (error) {
          const failure = error as BlockDbError;
          const status = failure instanceof RefusedError ? failure.status : undefined;
          const { arrived, useful } = judge(failure, call);
          mayHaveArrived = arrived || (mayHaveArrived && !isFinal(failure, call));
          call.signal?.throwIfAborted();
          if (status === 401 && !renewed && authorization !== (await this.authorization())) {
            renewed = true;
            continue;
          }
          if (status === undefined || status === 503 || arrived) {
            this.avoid(exchange.server);
          }
          if (!useful || (arrived && call.write === "once")) {
            throw failure;
          }
          await backoff.pauseAfter(failure, call.signal);
        }
      }
    } catch (error) {
      const retrySafe = call.write === "repeatable" && (!(error instanceof BlockDbError) || error.retrySafe);
      throw call.write && mayHaveArrived ? new OutcomeUnknownError(error, retrySafe, call.requestId) : error;
    }
  }

  async #attempt<T>(exchange: Exchange, authorization: string | undefined, read: (text: string) => T): Promise<T> {
    const [{ ok, status, headers }, body] = await exchange
      .within(this.timeout, async () => {
        const response = await exchange.request(authorization);
        return [response, await this.bodyOf(response)] as const;
      })
      .finally(exchange.close);
    if (status >= 400) {
      throw refusalOf(status, new TextDecoder().decode(body), headers.get("Retry-After"));
    }
    if (!ok) {
      throw new MalformedAnswerError(`${exchange.server} answers with a redirect: give the client its target`);
    }
    try {
      return read(toText(body));
    } catch (error) {
      throw new MalformedAnswerError(`the answer of ${exchange.server} is not understood: ${messageOf(error)}`, error);
    }
  }
}
