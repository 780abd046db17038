// The client's shared type declarations. All other source files are plain JavaScript, so that the server's web pages
// can load them without a build step.

import type { Entry } from "./entry.js";
import type { Verdict } from "./verdict.js";

export interface Options extends HttpOptions, TrustOptions {
  /**
   * Verifies each `get`, `history` and `scan` with a state proof that includes all of this client's writes. Other kinds
   * of read throw. Requires `keys`, and tables with state proofs enabled.
   */
  proved?: boolean;
  /**
   * With `proved`: lets `get` return without waiting for the table's next signed root. The client's own guarantee is
   * the same, but the entry's `proof` may be a receipt, or a state proof of an earlier state. Such a proof does not
   * show a third party that the entry is the newest.
   */
  fastGet?: boolean;
  /**
   * Called with a warning whenever a historical read may be incomplete, because records have since expired or changes
   * fell into a recording gap. Exceptions from it are only logged. By default, each distinct warning goes to
   * `console.warn` once.
   */
  onWarning?: (warning: string) => void;
}

export interface HttpOptions {
  /** An API token, or a function that is called before each attempt and may return a renewed one. */
  token?: string | (() => string | Promise<string>);
  /** The name and password of a principal (user or service account), as an alternative to `token`. */
  login?: { username: string; password: string };
  /** A replacement for the global `fetch`, for example one that uses your own TLS certificates. */
  fetch?: (url: string, init: RequestInit) => Promise<Response>;
  /** The timeout of one attempt, in milliseconds. Default: 15,000. */
  timeout?: number;
  /** How long to keep retrying, in milliseconds: no attempt starts later than this after the first. Default: 60,000. */
  retryFor?: number;
  /** The maximum size of a response body in bytes. A larger response is rejected. Default: 64 MiB. */
  maxAnswerBytes?: number;
}

export interface CallOptions {
  /**
   * Aborts the call, which then rejects with the signal's reason. A write that may have reached the server rejects with
   * an `OutcomeUnknownError` instead.
   */
  signal?: AbortSignal;
}

export interface VerifiedOptions extends CallOptions {
  /**
   * An output parameter that the call fills with the keys that signed its result, and with what is not proved. Implies
   * `verify`.
   */
  verdict?: Verdict;
}

export type Query = Record<string, string | number | boolean | Uint8Array | undefined>;

export interface RequestOptions extends CallOptions {
  /** The HTTP method. Default: "POST" if there is a body, and otherwise "GET". */
  method?: string;
  /** The query parameters. Those that are `undefined` or `false` are omitted, and bytes are sent in base64. */
  query?: Query;
  /** The request body. A `Blob` is sent unchanged, and any other object as JSON. */
  body?: object;
  headers?: Record<string, string>;
  /** Overrides the client's `timeout` for this request, in milliseconds. */
  timeout?: number;
  /** Overrides the client's `retryFor` for this request, in milliseconds. 0 disables retries. */
  retryFor?: number;
}

export interface Call extends RequestOptions {
  /** The request path, relative to /api/v1/ unless it begins with a slash. */
  path: string;
  /**
   * Set if the call writes: "repeatable" if it is idempotent, or "once" if it must not be resent after it may have
   * arrived.
   */
  write?: "repeatable" | "once";
  requestId?: string;
}

/** A key or a value. A string is encoded in UTF-8. */
export type Bytes = string | Uint8Array;

/**
 * A value to write. A plain object is serialised as JSON, in which a `bigint` or a `JsonNumber` keeps all its digits.
 */
export type Value = Bytes | object;

/** The proof with which the client verified an entry. */
export interface Proof {
  /** The receipt (inclusion proof) as JSON. Anyone can verify it with the public key. */
  receipt?: string;
  /**
   * With the option `proved`, instead of a receipt: the page of the state proof that contains the entry, as JSON. With
   * `fastGet`, the page belongs to the table's last root, and an entry newer than that root has a receipt instead.
   * `stateProof` always returns a page.
   */
  state?: string;
  /** The number of trusted signers that signed the proof's checkpoint. */
  signers: number;
  /**
   * For an erased entry: the verified entry in `_erasures` that records the erasure. Only auditors receive its value,
   * which contains the reason.
   */
  erasure?: Entry;
}

/** An entry from the change stream of `watch`. */
export interface Change extends Entry {
  /**
   * The entry's position in the stream. Pass it to `watch` as `after` to resume after this entry, even in another
   * process.
   */
  readonly eventId: string;
  /**
   * Whether this is the last entry of its batch that this watch delivers. The server asserts this without proof.
   * Undefined if the server did not report it.
   */
  readonly batchEnd?: boolean | undefined;
}

/**
 * A point in time: a block height, a time, a date such as "2026-06-30", or a cross-shard snapshot such as "12.40.7".
 */
export type At = number | Date | string;

export interface ReadOptions extends VerifiedOptions {
  /** The table to read. Default: "default". */
  table?: string;
  /** Whether to verify a proof for each entry. Default: true if the client has `keys`. */
  verify?: boolean;
}

export interface GetOptions extends ReadOptions {
  at?: At;
  /**
   * Whether to include the entries that have expired since `at`. A verified read then requires `at` to be a time or a
   * date.
   */
  sinceExpired?: boolean;
}

export interface AgedGetOptions extends GetOptions {
  /**
   * The staleness that a get with the option `proved` tolerates, in milliseconds. The get may miss writes this recent,
   * including this client's own, but seldom has to wait for the table's next root.
   */
  maxAge?: number;
}

export interface ListOptions extends ReadOptions {
  /** The number of entries to fetch per request, at most 1,000. */
  pageSize?: number;
}

export interface HistoryOptions extends ListOptions, GetOptions {
  /**
   * Returns the newest revision first. With the option `proved`, the client must then hold the whole history in memory.
   */
  reverse?: boolean;
  /** The shard to read a system table from, since each shard has its own system tables. Default: shard 0. */
  ledgerId?: string;
}

export interface Range {
  prefix?: Bytes;
  /** The start of the key range, inclusive. */
  from?: Bytes;
  /** The end of the key range, exclusive. */
  to?: Bytes;
}

export interface ScanOptions extends ListOptions, GetOptions, Range {
  reverse?: boolean;
  /** Also fetches each entry's author and timestamp in an unverified read. */
  authors?: boolean;
}

export interface FindOptions extends ListOptions, GetOptions, Pick<ScanOptions, "authors"> {
  /** A condition on the JSON values, such as `city = "Basel" and total > 100`. */
  where?: string;
  /** Fields to sort by, such as "date:desc". */
  order?: string;
  /** The maximum number of entries that the server may examine before it aborts the query. */
  scanLimit?: number;
  /** Called for each page with the fields that the server reports as missing or unreadable in some entries. */
  onGaps?: (gaps: Gap[]) => void;
}

export interface GroupOptions extends Omit<FindOptions, "order" | "authors"> {
  groupBy?: string;
  sum?: string;
  min?: string;
  max?: string;
}

export interface Group {
  count: number;
  /** The group's values by name, such as "sum(total)". Numbers are strings, so that they keep their full precision. */
  values: Record<string, string | boolean | null>;
  /** Present if a sum may mix currencies: up to five values of each currency field that has more than one. */
  mixedCurrencies?: Record<string, string[]>;
}

/** The options of `search`. They have the same syntax as in `find` and `groups`. */
export type SearchOptions = Pick<FindOptions, "where" | "order"> &
  Pick<GroupOptions, "groupBy" | "sum" | "min" | "max">;

/**
 * A field that a query could not use in some entries. `missing` counts the entries in which it is absent or null, and
 * `unreadable` those in which it has another type or format.
 */
export interface Gap {
  field: string;
  missing: number;
  unreadable: number;
}

export interface SearchResult<E> {
  /** All entries that meet the condition, sorted by the requested order and then by key. */
  entries: E[];
  groups: Group[];
  gaps: Gap[];
}

export type ChangeKind = "added" | "changed" | "deleted" | "expired" | "erased";

export interface DiffOptions extends ListOptions {
  /** The start of the period. A date means the end of that day in UTC. Default: before the first entry. */
  from?: At;
  /** The end of the period. Default: now. */
  to?: At;
  prefix?: Bytes;
  fromKey?: Bytes;
  /** The end of the key range, exclusive. */
  toKey?: Bytes;
  /** Returns only records with an event of one of these kinds. */
  kinds?: readonly ChangeKind[];
  /**
   * Returns only records with a matching event by this author or end user. An unverified call also accepts a
   * principal's name.
   */
  author?: string;
  /** Returns only records in which a matching event changed or removed this field, such as "customer.name". */
  changedField?: string;
  /** Returns only records that had a value meeting this condition at some point in the period. */
  where?: string;
  /**
   * Called for each page with the fields that `where` could not read in some values, so that matching records may be
   * missing.
   */
  onGaps?: (gaps: Gap[]) => void;
  /** Omits the values, unless the call is verified. */
  keysOnly?: boolean;
}

/** The options of `activity`. The filters are those of `diff`, but apply to individual entries instead of records. */
export interface ActivityOptions extends Omit<DiffOptions, "prefix" | "fromKey" | "toKey" | "verdict"> {
  /** The table to list. Default: all tables that the caller may see. */
  table?: string;
  /** Returns only entries whose reference contains this word, such as "T-874". */
  reference?: string;
  keyContains?: string;
  /** Which entries to list. "admin" selects changes to permissions, constraints and keys. Default: "records". */
  scope?: "records" | "admin" | "all";
}

/** One entry of the audit trail: the change that a single ledger entry made. It has exactly one event. */
export interface ActivityEntry extends RecordChange {
  table: string;
  ledgerId: string;
  sequence: number;
  timestamp: number;
  /** The entry's author. Use `parseAuthor` to extract the end user. */
  author: string;
  authorName?: string;
  /** The reason for an erasure. Only auditors and admins receive it. */
  reason?: string;
  /** A human-readable description of a change to permissions, constraints or keys. */
  description?: string;
}

/** Describes how one record changed between two points in time. */
export interface RecordChange {
  key: Uint8Array;
  /**
   * The net effect. A record that was added and then updated is "added". A record that was changed and then changed
   * back is "changed".
   */
  kind: ChangeKind;
  before?: Entry;
  after?: Entry;
  /** The last value that was both written and superseded within the period. */
  previous?: Entry;
  /** The fields that differ between `before` and `after`, as computed by `fieldChanges`. */
  fields?: FieldChange[];
  /** The individual changes, oldest first. Only the newest 100 are listed; `eventCount` counts all. */
  events: ChangeEvent[];
  eventCount: number;
  /**
   * The sequence of the record's newest revision at the start of the period, even if that is a delete or had expired.
   */
  baseSequence?: number;
}

export interface ChangeEvent {
  kind: ChangeKind;
  /** The sequence of the revision that was written, expired or was erased. */
  sequence: number;
  /** The revision that `sequence` refers to. Present only if the call is verified. */
  entry?: Entry;
  timestamp: number;
  author: string;
  /** The name of the author's principal. Present only in an unverified call. */
  authorName?: string;
}

/** A field whose value changed. `before` and `after` are JSON text, or undefined if the field was absent. */
export interface FieldChange {
  field: string;
  before?: string;
  after?: string;
}

export interface DiffTotals extends Record<ChangeKind, number> {
  /**
   * The sum of each requested field at the start and at the end of the period. `unreadable` counts the values that are
   * erased, or have no number in the field.
   */
  sums: { field: string; before: string; after: string; unreadable: number }[];
  /** Some of the currencies found in the summed values. If there are several, a sum may mix currencies. */
  currencies: string[];
  /** Describes what the server could not search, if anything. */
  warnings?: string[];
  /** Descriptions of the period's recording gaps, if it has any. Changes during a gap may be missing. */
  breaks?: string[];
}

export interface Page<T> {
  /** The page's items. There may be few or none even though more pages follow. */
  items: T[];
  /** The cursor for the next page, which also works in another process. Undefined on the last page. */
  cursor?: string;
}

/** Notes on the scope and completeness of a listing. They are available once a page has been fetched. */
export interface SearchNotes {
  searched: string;
  /**
   * Describes what the server could not search, or has omitted. Display these warnings, because the list may lack
   * entries.
   */
  warnings: string[];
  /**
   * Descriptions of the period's recording gaps, in which the ledger may have missed changes. Display these like
   * `warnings`.
   */
  breaks: string[];
}

/**
 * A paginated result. Iterate over it to fetch pages automatically, or call `page` for one at a time, as a web
 * application would.
 */
export interface Listing<T> extends AsyncGenerator<T, void>, SearchNotes {
  /**
   * Fetches the first page, or the page at a cursor from a call with the same options. Set `untrusted` if the cursor
   * comes from a user. Only the cursor's position is then used, not its snapshot, so each page reads the point in time
   * that the call specifies, by default the present.
   */
  page(cursor?: string | null, options?: { untrusted?: boolean }): Promise<Page<T> & SearchNotes>;
}

export interface Condition {
  /** Writes only if the key's newest revision has this sequence. */
  ifSequence?: number;
  /** Writes only if the key was never written, was deleted, or has expired. */
  ifAbsent?: boolean;
}

export type Operation = Condition & { key: Bytes; table?: string } & (
    | { type: "put"; value: Value; ttlSeconds?: number }
    | { type: "delete" }
  );

/**
 * The end user and reference to record with a write. Neither can ever be erased. A retry with the same `requestId` must
 * repeat both.
 */
export interface EndUserOptions {
  /** The end user, whom the ledger records along with the caller: 1 to 128 bytes, without / and #. */
  onBehalfOf?: string;
  /** With `onBehalfOf`: a reference of up to 100 bytes, such as a ticket number. */
  reference?: string;
}

export interface WriteOptions extends VerifiedOptions, EndUserOptions {
  /**
   * Resolves only after verifying a proof that the ledger contains the write as it was sent. Requires `keys`. Default:
   * false.
   */
  verify?: boolean;
  /** The table to write to. Default: "default". */
  table?: string;
  /**
   * An idempotency key: within 24 hours, the same write with the same id is applied only once. The client generates an
   * id if a write needs one.
   */
  requestId?: string;
}

export interface PutOptions extends WriteOptions, Condition {
  /** The number of seconds after which the value expires. The table must be versioned. */
  ttlSeconds?: number;
}

export interface EraseOptions extends CallOptions, EndUserOptions {
  /** The record's table. Default: "default". */
  table?: string;
  /**
   * The reason for the erasure. The ledger keeps it forever, and readers can confirm a guess at it, so give a ticket
   * number rather than sensitive details.
   */
  reason: string;
}

/** The result of an erasure, as the server reports it. It is not verified. */
export interface Erasure {
  /** The sequence of the entry in `_erasures` that records the erasure. */
  sequence: number;
  /**
   * Whether a cluster member or the continuous backup may still have the value. Repeat the erasure to get the current
   * status.
   */
  pending: boolean;
  /** The known backups, and the files quarantined by a repair, that may still contain the value. */
  copies: string[];
  /** Warnings about other places where the value may survive, such as under another Redis key, each with advice. */
  warnings: string[];
}

export interface ErasedRevisions {
  /** The number of values that were erased. If the call was retried, only its last attempt is counted. */
  erased: number;
  /**
   * The number of values that the record still has: the newest if it was to be kept, and any that were written
   * concurrently.
   */
  remaining: number;
  /** The newest erasure. Undefined if none of the revisions ever had a value. */
  last?: Erasure;
  /**
   * Warnings about other places where the values may survive, each with advice. They are reported even if nothing was
   * erased.
   */
  warnings: string[];
}

/** The verified location in the ledger of one put or delete. */
export interface ProvedWrite extends Omit<Commit, "transactionId" | "written"> {
  table: string;
  key: Uint8Array;
  deleted: boolean;
}

/** The location of a committed write: as reported by the server or, with `verify`, as proved by the ledger. */
export interface Commit {
  ledgerId: string;
  /** The sequence of the first operation. */
  sequence: number;
  height: number;
  blockHash: string;
  /** The timestamp of the write's block, in microseconds since the Unix epoch. */
  timestamp: number;
  /**
   * Whether the same write was already in the ledger. With `verify`, this is true only if a write-once key already had
   * the value.
   */
  existing: boolean;
  /** The transaction id to pass to `bundle`. Present if the batch spans several shards. */
  transactionId?: string;
  /** With `verify`: the verified location of each operation, in the order of the operations. */
  written?: ProvedWrite[];
}

export interface Table {
  name: string;
  policy: "write-once" | "versioned";
  /** Whether values that are written to the table can be erased later. */
  erasable: boolean;
  /** Whether the table provides state proofs. */
  proved: boolean;
  /** The constraint that new values must meet, if the table has one. */
  require?: string;
  /** Set only by `createTable`: false if the table had already been created. */
  created?: boolean;
  /**
   * Set only by `createTable`: the table's current value for each property that differs from the request, if any does.
   */
  differences?: Record<string, string>;
}

export interface TransactOptions extends VerifiedOptions, EndUserOptions {
  /**
   * Resolves only after verifying a proof that the ledger contains the last write to each key. Requires `keys`.
   * Default: false.
   */
  verify?: boolean;
  /** Makes the transaction read-only. It then reads one snapshot, has no read limit, and never conflicts. */
  readOnly?: boolean;
}

/** A transaction, whose writes commit atomically. Its reads see its own writes. */
export interface Transaction {
  /** The transaction's id. After the commit, pass it to `bundle` to get a proof of the transaction. */
  readonly id: string;
  /** After a commit with `verify`: the verified location of the last write to each key. */
  readonly written?: ProvedWrite[];
  /**
   * Reads a key, and resolves to undefined if it is absent. With `forUpdate`, also locks the key until the transaction
   * ends.
   */
  get(key: Bytes, options?: Omit<ReadOptions, "signal"> & { forUpdate?: boolean }): Promise<Entry | undefined>;
  scan(options?: Omit<ListOptions, "signal"> & Range): AsyncGenerator<Entry, void>;
  put(key: Bytes, value: Value, options?: { table?: string; ttlSeconds?: number }): Promise<void>;
  delete(key: Bytes, options?: { table?: string }): Promise<void>;
}

export interface WatchOptions extends ReadOptions {
  /** The table to watch, or "*" for all tables except system tables. Default: "default". */
  table?: string;
  key?: Bytes;
  prefix?: Bytes;
  /** The sequence at which to start; 0 is the start of the ledger. By default, only new entries are delivered. */
  from?: number;
  /** The `eventId` of the last entry that was processed, after which to resume. It overrides `from`. */
  after?: string;
  /** With shards, the only ledger to watch. */
  ledgerId?: string;
  /** Whether the events carry the values. Default: true. */
  values?: boolean;
  /**
   * The time in milliseconds without any message, not even a heartbeat, after which the client reconnects. Default:
   * 45,000.
   */
  maxSilence?: number;
}

/**
 * The query for a state proof: the newest revision of the key `get`, all revisions of the key `history`, or otherwise a
 * range of keys.
 */
export interface ProofOptions extends Omit<ListOptions & GetOptions, "verify">, Range {
  get?: Bytes;
  history?: Bytes;
}

/** The location of a write, according to the server's response. A transaction may also have written to other shards. */
export interface Written {
  ledgerId: string;
  height: number;
  transactionId?: string;
}

/** Stores the newest trusted checkpoint of each ledger, as the text of its signed note. */
export interface CheckpointStore {
  load(ledgerId: string): Promise<string | undefined>;
  /**
   * An atomic compare-and-swap: stores `next` if the stored checkpoint still equals `expected`, and resolves to whether
   * it did.
   */
  replace(ledgerId: string, expected: string | undefined, next: string): Promise<boolean>;
}

export interface TrustOptions {
  /**
   * The trusted public keys, as printed by `blockdb-cli key`. If they are set, every read is verified. In a string,
   * each line holds one signer's keys, or each paragraph if the string has blank lines. In an array, each element holds
   * one signer's keys. The output of `blockdb-cli key list` is also accepted: it names all signers, and limits each
   * retired key to its last valid block.
   */
  keys?: string | readonly string[];
  /** The minimum number of signers that must have signed a checkpoint, in each ledger. Default: 1. */
  threshold?: number;
  /**
   * The store for the newest trusted checkpoints. The default is in memory, so each run trusts the first checkpoint
   * that it sees.
   */
  checkpoints?: CheckpointStore;
}

/** A signed statement of a ledger's block count and Merkle root. */
export interface Checkpoint {
  ledgerId: string;
  /** The number of blocks that the checkpoint covers. */
  size: number;
  note: string;
}

/** The proof that a transaction wrote exactly these entries. It does not contain their values. */
export interface Bundle {
  /** The bundle as JSON. Anyone can verify it with the public keys. */
  json: string;
  writes: { table: string; key: Uint8Array; deleted: boolean; ledgerId: string; sequence: number; height: number }[];
}

export interface EvidenceOptions
  extends CallOptions,
    Pick<DiffOptions, "from" | "to" | "fromKey" | "toKey" | "kinds" | "author" | "where" | "changedField">,
    Pick<ActivityOptions, "reference" | "keyContains">,
    Pick<FindOptions, "at" | "sinceExpired" | "order">,
    Pick<GroupOptions, "sum" | "groupBy"> {
  /**
   * The query type. The file then contains what `diff`, `activity` ("log") or `find` returns for the same options. By
   * default, it contains whole histories.
   */
  question?: "diff" | "log" | "find";
  /** The table to query. Default: "default". */
  table?: string;
  key?: Bytes;
  prefix?: Bytes;
  /** Omits the completeness proof, so that the file discloses no keys of other records. */
  withoutCompleteness?: boolean;
}

export interface EvidenceFile {
  html: string;
  /** The verdict on the file: its headline and the ratings of its four claims, as `blockdb-cli check` prints them. */
  verdict: import("./verifier/verdict.js").EvidenceVerdict;
  /** Whether the verdict rates the claim "Complete" as proved, and the period has no recording gap. */
  complete: boolean;
  /** For a file with a query: the claim "Complete" in the four ratings of release 0.4.0. Prefer `verdict`. */
  selection?: { word: "unproved" | "filtered" | "counted" | "proved"; sentence: string };
  /** The keys of other records that the file discloses. `whole` is false if only a prefix of the key is disclosed. */
  revealedKeys: { key: Uint8Array; whole: boolean }[];
  /** The records that `changedField` could not compare. The file has their values, although the field may be unchanged. */
  uncomparedKeys: Uint8Array[];
}

/** The details of an error response. `RefusedError` documents the fields. */
export interface Problem {
  status: number;
  code: string;
  message: string;
  retrySafe?: boolean;
  reason?: string;
  operations?: number[];
  currentSequence?: number;
  sheets?: string[];
  warnings?: string[];
  breaks?: string[];
  retryAfter?: number;
  foreign?: boolean;
}
