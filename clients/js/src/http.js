import { Fields, parseJson, toBase64, toBytes, toText } from "./codec.js";
import {
  BlockDbError,
  MalformedAnswerError,
  messageOf,
  OutcomeUnknownError,
  RefusedError,
  UnreachableError,
} from "./errors.js";
import { notesIn } from "./paging.js";
import { Servers } from "./servers.js";

/** @import { Call, HttpOptions, Query } from "./types.js" */

/**
 * The error codes with which Node's fetch fails before it has sent anything. Browsers give no such codes, so there any
 * failed request may have reached the server.
 */
const NOT_CONNECTED = /^(ECONNREFUSED|ENOTFOUND|EAI_AGAIN|UND_ERR_CONNECT_TIMEOUT)$/;
const NO_HANDSHAKE = /CERT|^UNABLE_TO_VERIFY|^ERR_SSL_(WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG)$/;
const HANDSHAKE_CUT = /before secure TLS connection was established/;
const ID_TIMEOUT = 1000;
const TIMER_MAX = 2 ** 31 - 1;

/**
 * Builds the call to a route that has a key in its path. The key is sent in base64, because fetch removes path segments
 * such as "..".
 *
 * A proxy may merge adjacent slashes, even escaped ones, so a key that has them in its base64 is repeated in the
 * parameter `_key`. A 0.3.0 server ignores that parameter, so the caller must still check the key in the response.
 *
 * @param {string} route
 * @param {string} table
 * @param {Uint8Array} key
 * @param {Query} [query]
 * @returns {Call}
 */
export function keyRoute(route, table, key, query = {}) {
  const text = toBase64(key);
  const copy = `/${text}`.includes("//") ? text.replaceAll("/", "_").replaceAll("+", "-") : undefined;
  // Do not percent-encode a key that is sent twice, so that both copies of the longest key fit into a request.
  const path = `${route}/${copy ? text : encodeURIComponent(text)}`;
  return { path, query: { table, encoding: "base64", _key: copy, ...query } };
}

/**
 * Returns whether an error response from the server or a proxy is temporary, so that a retry may succeed.
 *
 * @param {RefusedError} refusal
 * @returns {boolean}
 */
export function isTransient({ status, reason, foreign }) {
  return [408, 429, 502, 503, 504].includes(status) || (foreign && status > 504) || reason === "TRANSACTION_BUSY";
}

/**
 * Converts an HTTP error response to a `RefusedError`. The error is marked `foreign` unless the body has exactly the
 * form of BlockDB's problem details.
 *
 * @param {number} status
 * @param {string} text the response body
 * @param {string | null} [retryAfter] the header Retry-After, in seconds
 * @returns {RefusedError}
 */
export function refusalOf(status, text, retryAfter) {
  const wait = /^\d+$/.test(retryAfter ?? "") ? Number(retryAfter) * 1000 : undefined;
  try {
    const fields = new Fields(parseJson(text));
    const { success, type, error } = fields.all;
    if (success !== false || type !== `urn:blockdb:problem:${error}` || fields.all.status !== status) {
      return foreignRefusal(status, text, wait);
    }
    const reason = fields.textIfAny("reason") ?? fields.textIfAny("state");
    const { operations = fields.has("operation") ? [fields.count("operation")] : [], retry_safe } = fields.all;
    return new RefusedError({
      status,
      // An unknown route usually means a wrong path in the server's URL. Use a code that cannot be mistaken for an
      // absent key.
      code: reason === "NO_SUCH_PATH" ? "HTTP" : fields.text("error"),
      message: fields.text("message"),
      reason,
      operations: /** @type {unknown[]} */ (operations).map(Number),
      currentSequence: fields.countIfAny("current_sequence"),
      sheets: Array.isArray(fields.all.sheets) ? fields.all.sheets.map(String) : undefined,
      ...notesIn(fields),
      retrySafe: retry_safe !== false,
      retryAfter: wait,
    });
  } catch {
    return foreignRefusal(status, text, wait);
  }
}

/**
 * Creates the error for a response that did not come from BlockDB.
 *
 * @param {number} status
 * @param {string} text
 * @param {number} [retryAfter] in milliseconds
 */
function foreignRefusal(status, text, retryAfter) {
  const message = `not an answer from BlockDB: ${text.slice(0, 200).replace(/[\p{Cc}\s]+/gu, " ")}`;
  return new RefusedError({ status, code: "HTTP", message, retryAfter, foreign: true });
}

/**
 * Exponential backoff between attempts. Half of each delay is random jitter, so that clients do not retry in lockstep.
 */
export class Backoff {
  #end;
  #next = 50;

  /** @param {number} retryFor the milliseconds from now after which no attempt may start */
  constructor(retryFor) {
    this.#end = performance.now() + retryFor;
  }

  /**
   * Waits before the next attempt, at least as long as the server requested. Throws `failure` if the wait would pass
   * the deadline.
   *
   * @param {unknown} failure
   * @param {AbortSignal} [signal]
   */
  async pauseAfter(failure, signal) {
    const retryAfter = (failure instanceof RefusedError && failure.retryAfter) || 0;
    const pause = Math.max(retryAfter, (this.#next * (1 + Math.random())) / 2);
    this.#next = Math.min(2 * this.#next, 2000);
    signal?.throwIfAborted();
    if (performance.now() + pause > this.#end) {
      throw failure;
    }
    await new Promise((resolve) => {
      const wake = () => {
        clearTimeout(timer);
        signal?.removeEventListener("abort", wake);
        resolve(undefined);
      };
      const timer = setTimeout(wake, Math.min(pause, TIMER_MAX));
      signal?.addEventListener("abort", wake);
    });
    signal?.throwIfAborted();
  }
}

/**
 * One HTTP request and its response. The creator must call `close`, which aborts the request if it is still running.
 */
export class Exchange {
  #controller = new AbortController();
  #options;
  #call;
  server;

  /**
   * @param {string} server
   * @param {Call} call
   * @param {HttpOptions} options
   */
  constructor(server, call, options) {
    call.signal?.throwIfAborted();
    this.server = server;
    this.#call = call;
    this.#options = options;
    call.signal?.addEventListener("abort", this.close);
  }

  close = () => {
    this.#call.signal?.removeEventListener("abort", this.close);
    this.#controller.abort();
  };

  /**
   * Runs one network operation of the exchange with a timeout. Any failure, including the timeout, is thrown as an
   * `UnreachableError`.
   *
   * @template T
   * @param {number} milliseconds
   * @param {() => Promise<T>} step
   * @returns {Promise<T>}
   */
  async within(milliseconds, step) {
    const onTimeout = () => this.#controller.abort(new Error(`no answer within ${milliseconds} ms`));
    const timer = setTimeout(onTimeout, Math.min(milliseconds, TIMER_MAX));
    try {
      return await step();
    } catch (error) {
      const cause = (error instanceof Error && error.cause) || error;
      const why = messageOf(cause) || codeOf(cause);
      throw new UnreachableError(`${this.#url(this.#call.path.replace(/(?<=.)\/.*/s, ""))}: ${why}`, cause);
    } finally {
      clearTimeout(timer);
    }
  }

  /** @param {string} path */
  #url(path) {
    return path.startsWith("/") ? this.server + path : `${this.server}/api/v1/${path}`;
  }

  /**
   * Sends the request, without following redirects.
   *
   * @param {string | undefined} authorization the value of the header Authorization
   * @returns {Promise<Response>}
   */
  request(authorization) {
    const { query = {}, body, method = body ? "POST" : "GET", headers, requestId } = this.#call;
    const parameters = Object.entries(query).flatMap(([name, value]) =>
      value === undefined || value === false
        ? []
        : `${name}=${encodeURIComponent(value instanceof Uint8Array ? toBase64(value) : value)}`,
    );
    const send = this.#options.fetch ?? fetch;
    return send(`${this.#url(this.#call.path)}${parameters.length > 0 ? "?" : ""}${parameters.join("&")}`, {
      method,
      body: body instanceof Blob ? body : body && JSON.stringify(body),
      headers: {
        Accept: "application/json",
        ...(body && { "Content-Type": body instanceof Blob ? "application/octet-stream" : "application/json" }),
        ...(authorization && { Authorization: authorization }),
        ...(requestId && { "Idempotency-Key": requestId }),
        ...headers,
      },
      redirect: "manual",
      // Without "no-store", a browser caches some proxy errors permanently, such as a 410.
      cache: "no-store",
      signal: this.#controller.signal,
    });
  }
}

/**
 * @param {unknown} cause
 * @returns {string}
 */
function codeOf(cause) {
  return cause instanceof Error && "code" in cause ? String(cause.code) : "";
}

/**
 * Classifies a failed attempt. `arrived` says that the server may have executed the request, and `useful` that a retry
 * may succeed.
 *
 * @param {BlockDbError} failure
 * @param {Call} call
 * @returns {{ arrived: boolean; useful: boolean }}
 */
function classify(failure, call) {
  if (!(failure instanceof RefusedError)) {
    const code = codeOf(failure.cause);
    const notSent = NOT_CONNECTED.test(code) || NO_HANDSHAKE.test(code) || HANDSHAKE_CUT.test(messageOf(failure.cause));
    return { arrived: !notSent, useful: !NO_HANDSHAKE.test(code) };
  }
  const { status, foreign, retrySafe } = failure;
  if (status === 502 || status === 504 || (status === 500 && call.write)) {
    return { arrived: true, useful: !call.write || retrySafe };
  }
  // BlockDB's other error responses mean that nothing was written. An error from a proxy gives no such guarantee.
  return { arrived: foreign, useful: isTransient(failure) };
}

/**
 * Returns whether a rejection was decided by the ledger's state, which shows that no earlier attempt of the call has
 * written either. `DuplicateKey` shows this only if the call has a request id: a caller without read permission also
 * gets that error if its own earlier attempt wrote the key.
 *
 * @param {BlockDbError} failure
 * @param {Call} call
 * @returns {boolean}
 */
function isFinal(failure, call) {
  return (
    failure instanceof RefusedError &&
    !failure.foreign &&
    [409, 410, 412].includes(failure.status) &&
    !isTransient(failure) &&
    (call.requestId !== undefined || failure.code !== "DuplicateKey")
  );
}

/** Sends calls to one of several servers, with failover. A failed call is retried if that is safe and may succeed. */
export class Http {
  #servers;
  #options;
  timeout;
  retryFor;
  maxAnswerBytes;

  /**
   * @param {readonly string[]} servers
   * @param {HttpOptions} options
   */
  constructor(servers, options) {
    this.#servers = new Servers(servers, (server) => this.#idOf(server));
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

  /**
   * Returns the value of the header Authorization, or undefined if the client has no credentials.
   *
   * @returns {Promise<string | undefined>}
   */
  async authorization() {
    const { token, login } = this.#options;
    if (login) {
      return `Basic ${toBase64(toBytes(`${login.username}:${login.password}`, "the login"))}`;
    }
    const given = typeof token === "function" ? await token() : token;
    // Trim the token, because one that was read from a file usually ends with a line feed.
    const text = typeof given === "string" ? given.trim() : given;
    if (text !== undefined && !/^[!-~]+$/.test(text)) {
      throw new TypeError("a token must be printable ASCII without spaces or line feeds");
    }
    return text && `Bearer ${text}`;
  }

  /**
   * Creates an exchange with the current server. The caller must close it.
   *
   * @param {Call} call
   * @returns {Exchange}
   */
  exchange(call) {
    return new Exchange(this.#servers.current, call, this.#options);
  }

  /**
   * Fails over from `server` to the next server, unless another call has already done so.
   *
   * @param {string} server
   */
  avoid(server) {
    this.#servers.avoid(server);
  }

  /**
   * Fetches a server's node id, without sending credentials. Returns null if the server reports none, or the request
   * fails.
   *
   * @param {string} server
   */
  async #idOf(server) {
    const exchange = new Exchange(server, { path: "/health/live" }, this.#options);
    try {
      const { ok, headers } = await exchange.within(ID_TIMEOUT, () => exchange.request(undefined));
      return ok ? headers.get("X-BlockDB-Node") : null;
    } catch {
      return null;
    } finally {
      exchange.close();
    }
  }

  /**
   * Reads a whole response body. Throws if the body exceeds `maxAnswerBytes`.
   *
   * @param {Response} response
   * @returns {Promise<Uint8Array>}
   */
  async bodyOf(response) {
    /** @type {Uint8Array[]} */
    const pieces = [];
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

  /**
   * Sends a call with retries, and passes the JSON response to `read`. The response must be an object with `success:
   * true`.
   *
   * @template T
   * @param {Call} call
   * @param {(fields: Fields) => T} read
   * @returns {Promise<T>}
   */
  json(call, read) {
    return this.send(call, (text) => read(Fields.ofSuccess(text)));
  }

  /**
   * Sends a call, retrying with backoff and failover, and passes the response body to `read`. An exception from `read`
   * counts as a malformed response. If a failed write may have been executed, throws an `OutcomeUnknownError`.
   *
   * @template T
   * @param {Call} call
   * @param {(text: string) => T} read
   * @returns {Promise<T>}
   */
  async send(call, read) {
    const backoff = new Backoff(call.retryFor ?? this.retryFor);
    let mayHaveArrived = false;
    let renewed = false;
    try {
      for (;;) {
        const authorization = await this.authorization();
        const exchange = this.exchange(call);
        try {
          return await this.#attempt(call, exchange, authorization, read);
        } catch (error) {
          const failure = /** @type {BlockDbError} */ (error);
          const status = failure instanceof RefusedError ? failure.status : undefined;
          const { arrived, useful } = classify(failure, call);
          mayHaveArrived = arrived || (mayHaveArrived && !isFinal(failure, call));
          call.signal?.throwIfAborted();
          if (status === 401 && !renewed && authorization !== (await this.authorization())) {
            renewed = true;
            continue;
          }
          if (status === undefined || status === 503 || (arrived && status >= 500)) {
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

  /**
   * Makes a single attempt of a call, and closes its exchange.
   *
   * @template T
   * @param {Call} call
   * @param {Exchange} exchange
   * @param {string | undefined} authorization
   * @param {(text: string) => T} read
   * @returns {Promise<T>}
   */
  async #attempt(call, exchange, authorization, read) {
    const [{ ok, status, headers }, body] = await exchange
      .within(call.timeout ?? this.timeout, async () => {
        const response = await exchange.request(authorization);
        return /** @type {const} */ ([response, await this.bodyOf(response)]);
      })
      .finally(exchange.close);
    if (status >= 400) {
      throw refusalOf(status, new TextDecoder().decode(body), headers.get("Retry-After"));
    }
    if (!ok) {
      throw new MalformedAnswerError(`${exchange.server} answers with a redirect: give the client its target`);
    }
    if (call.write) {
      this.#servers.written(exchange.server, headers.get("X-BlockDB-Leader"));
    }
    try {
      return read(toText(body));
    } catch (error) {
      throw new MalformedAnswerError(`the answer of ${exchange.server} is not understood: ${messageOf(error)}`, error);
    }
  }
}
