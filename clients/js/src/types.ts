// The types that several files share. The other files are plain JavaScript, so the server's pages load them without a build.

import type { Entry } from "./entry.js";
import type { Verdict } from "./verdict.js";

export interface Options extends HttpOptions, TrustOptions {
  /**
   * Proves each `get`, `history` and `scan` with a proof of state that has all of this client's writes. Other reads throw.
   * It needs `keys`, and tables that are proved.
   */
  proved?: boolean;
  /**
   * With `proved`: a `get` does not wait for the table's next root. The client proves the same, but the entry's `proof` may be a
   * receipt, or a page about an earlier state. So it does not show others that the entry is the newest.
   */
  fastGet?: boolean;
  /**
   * Gets a sentence whenever a historical read may lack something: records that have expired since, or changes in a break. What
   * it throws is only logged. By default, `console.warn` gets each sentence once.
   */
  onWarning?: (warning: string) => void;
}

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

export interface VerifiedOptions extends CallOptions {
  /** The call fills it in with the keys that have signed its answer, and with what is not proved. It implies `verify`. */
  verdict?: Verdict;
}

export type Query = Record<string, string | number | boolean | Uint8Array | undefined>;

export interface RequestOptions extends CallOptions {
  /** Default: "POST" with a body, else "GET". */
  method?: string;
  /** Parameters that are `undefined` or `false` are left out. Bytes are sent in base64. */
  query?: Query;
  /** A `Blob` is sent as it is, and any other object as JSON. */
  body?: object;
  headers?: Record<string, string>;
  /** Replaces the client's `timeout`. */
  timeout?: number;
  /** Replaces the client's `retryFor`. With 0 there is one attempt. */
  retryFor?: number;
}

export interface Call extends RequestOptions {
  /** Below /api/v1/, unless it begins with a slash. */
  path: string;
  /** Whether the call writes, and if so, whether it may arrive twice. */
  write?: "repeatable" | "once";
  requestId?: string;
}

/** A key or a value. A string stands for its UTF-8. */
export type Bytes = string | Uint8Array;

/** A value. A plain object stands for its JSON, in which a `bigint` or a `JsonNumber` keeps all its digits. */
export type Value = Bytes | object;

/** What the client has checked to prove an entry. */
export interface Proof {
  /** The receipt as JSON. Anybody can check it with the public key. */
  receipt?: string;
  /**
   * In the mode `proved`, instead of a receipt: the page of the proof of state that has the entry, as JSON. With `fastGet`, it
   * is the page of the table's last root, and a newer entry has a receipt. `stateProof` always gives a page.
   */
  state?: string;
  /** How many of your signers have signed it. */
  signers: number;
  /** Of an erased entry: its proved entry in `_erasures`. Only auditors get its value, which has the reason. */
  erasure?: Entry;
}

/** An entry that a watch delivers. */
export interface Change extends Entry {
  /** Give it to `watch` as `after` to continue behind this entry, also in another process. */
  readonly eventId: string;
  /** Whether this watch delivers no later entry of the same batch. It is the server's word, and undefined if it gave none. */
  readonly batchEnd?: boolean | undefined;
}

/** An earlier state: the height of a block, a time, a date such as "2026-06-30", or with shards a cut such as "12.40.7". */
export type At = number | Date | string;

export interface ReadOptions extends VerifiedOptions {
  /** Default: "default". */
  table?: string;
  /** Whether each entry must be proved. Default: whether the client has keys. */
  verify?: boolean;
}

export interface GetOptions extends ReadOptions {
  at?: At;
  /** Whether to show the entries that have expired since `at`. A verified read then needs a time or a date as `at`. */
  sinceExpired?: boolean;
}

export interface AgedGetOptions extends GetOptions {
  /** A proved get may miss the writes of so many milliseconds, also its client's. Then it seldom waits for a new root. */
  maxAge?: number;
}

export interface ListOptions extends ReadOptions {
  /** How many entries one request brings, at most 1,000. */
  pageSize?: number;
}

export interface HistoryOptions extends ListOptions, GetOptions {
  /** The newest revision comes first. In the mode `proved`, the client holds the whole history in memory for that. */
  reverse?: boolean;
  /** Each shard has system tables of its own, and this chooses among them. Default: shard 0. */
  ledgerId?: string;
}

export interface Range {
  prefix?: Bytes;
  /** The first key. */
  from?: Bytes;
  /** The key behind the last one. */
  to?: Bytes;
}

export interface ScanOptions extends ListOptions, GetOptions, Range {
  reverse?: boolean;
  /** Asks for the author and the time of entries that are not verified. */
  authors?: boolean;
}

export interface FindOptions extends ListOptions, GetOptions, Pick<ScanOptions, "authors"> {
  /** A condition on the JSON values, such as `city = "Basel" and total > 100`. */
  where?: string;
  /** Fields to sort by, such as "date:desc". */
  order?: string;
  /** How many entries the server may read before it gives up. */
  scanLimit?: number;
  /** Is told with each page what the server says that it could not read. */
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
  /** By names such as "sum(total)". Numbers are strings with all their digits. */
  values: Record<string, string | boolean | null>;
  /** A warning, if a sum may mix currencies: up to five values of each currency field that has several. */
  mixedCurrencies?: Record<string, string[]>;
}

/** What `search` does. The texts are those of `find` and `groups`. */
export type SearchOptions = Pick<FindOptions, "where" | "order"> &
  Pick<GroupOptions, "groupBy" | "sum" | "min" | "max">;

/** In how many entries a field was missing or null, and in how many it had another type or form. */
export interface Gap {
  field: string;
  missing: number;
  unreadable: number;
}

export interface SearchResult<E> {
  /** All that meet the condition, in the order that was asked for, and then by key. */
  entries: E[];
  groups: Group[];
  gaps: Gap[];
}

export type ChangeKind = "added" | "changed" | "deleted" | "expired" | "erased";

export interface DiffOptions extends ListOptions {
  /** Default: before the first entry. A date is its end in UTC. */
  from?: At;
  /** Default: the present. */
  to?: At;
  prefix?: Bytes;
  fromKey?: Bytes;
  /** The key behind the last one. */
  toKey?: Bytes;
  /** Only records with an event of these kinds. */
  kinds?: readonly ChangeKind[];
  /** Only records with such an event by this author or end user. A call that verifies nothing also takes the name of a principal. */
  author?: string;
  /** That event must also have changed or removed this field, such as "customer.name". */
  changedField?: string;
  /** Some value that the record had in the period must meet this condition. */
  where?: string;
  /** Takes the fields that `where` could not read in the values of each page, so that records may be missing. */
  onGaps?: (gaps: Gap[]) => void;
  /** Leaves out the values, unless they are verified. */
  keysOnly?: boolean;
}

/** The filters of `diff` apply to single entries. */
export interface ActivityOptions extends Omit<DiffOptions, "prefix" | "fromKey" | "toKey" | "verdict"> {
  /** Default: all that the caller may see. */
  table?: string;
  /** Only entries whose reference has this word, such as "T-874". */
  reference?: string;
  keyContains?: string;
  /** "admin" lists changes of rights, rules and keys. Default: "records". */
  scope?: "records" | "admin" | "all";
}

/** What one entry of the ledger has done. It has one event. */
export interface ActivityEntry extends RecordChange {
  table: string;
  ledgerId: string;
  sequence: number;
  timestamp: number;
  /** `parseAuthor` finds the end user in it. */
  author: string;
  authorName?: string;
  /** That of an erasure, for auditors and admins. */
  reason?: string;
  /** A sentence about a change of rights, rules or keys. */
  description?: string;
}

/** What has happened to one record between two moments. */
export interface RecordChange {
  key: Uint8Array;
  /** The net effect. A record that was added and then corrected is "added". One that was changed back is "changed". */
  kind: ChangeKind;
  before?: Entry;
  after?: Entry;
  /** The last value that both came and went in the period. */
  previous?: Entry;
  /** As `fieldChanges` gives them for `before` and `after`. */
  fields?: FieldChange[];
  /** The oldest first; at most the newest 100. */
  events: ChangeEvent[];
  eventCount: number;
  /** The newest revision at the first moment, also if that is a delete or had expired. */
  baseSequence?: number;
}

export interface ChangeEvent {
  kind: ChangeKind;
  /** The revision that was written, has expired or was erased. */
  sequence: number;
  /** That revision, if the call is verified. */
  entry?: Entry;
  timestamp: number;
  author: string;
  /** Only if the call verifies nothing. */
  authorName?: string;
}

/** `before` and `after` are JSON, and undefined where the field is absent. */
export interface FieldChange {
  field: string;
  before?: string;
  after?: string;
}

export interface DiffTotals extends Record<ChangeKind, number> {
  /** `unreadable` counts the values that are erased or have no number in the field. */
  sums: { field: string; before: string; after: string; unreadable: number }[];
  /** Some that the added values name. With several, a sum may have added euros to dollars. */
  currencies: string[];
  /** What the server could not search, if anything. */
  warnings?: string[];
  /** The breaks of the period, if it has some. */
  breaks?: string[];
}

export interface Page<T> {
  /** There may be few or none, although more follow. */
  items: T[];
  /** Asks for the next page, also in another process. The last page has none. */
  cursor?: string;
}

/** What is known about a list, once a page is fetched. */
export interface SearchNotes {
  searched: string;
  /** What it could not search, or has left out. Show them, because the list may lack entries. */
  warnings: string[];
  /** The times of the period in which the ledger may have missed changes, in sentences. Show them too. */
  breaks: string[];
}

/** It fetches pages as you iterate. A web application asks for one `page` at a time instead. */
export interface Listing<T> extends AsyncGenerator<T, void>, SearchNotes {
  /**
   * The first page, or the one for a cursor of a call with the same options. Set `untrusted` if the cursor comes from a
   * user. Only its position then counts, so each page shows the moment of the call, by default the present.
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

/** Neither text can ever be erased. A write with an earlier `requestId` must repeat both. */
export interface EndUserOptions {
  /** The end user, whom the ledger records beside the caller: 1 to 128 bytes without / and #. */
  onBehalfOf?: string;
  /** With `onBehalfOf`: up to 100 bytes, such as the number of a ticket. */
  reference?: string;
}

export interface WriteOptions extends VerifiedOptions, EndUserOptions {
  /** Resolves only when the ledger proves that it has the write as it was sent. Needs keys. Default: false. */
  verify?: boolean;
  /** Default: "default". */
  table?: string;
  /** For 24 hours, the same write with the same id is not done twice. The client makes an id where a write needs one. */
  requestId?: string;
}

export interface PutOptions extends WriteOptions, Condition {
  /** The value expires after this time. The table must be versioned. */
  ttlSeconds?: number;
}

export interface EraseOptions extends CallOptions, EndUserOptions {
  /** Default: "default". */
  table?: string;
  /** The ledger keeps it forever, and readers can test a guess at it. So give a ticket number, and no facts. */
  reason: string;
}

/** What the server reports of an erasure. This is not verified. */
export interface Erasure {
  /** The entry in `_erasures` that records it. */
  sequence: number;
  /** Whether a member of the cluster or the continuous backup may still have the value. Erase again to ask again. */
  pending: boolean;
  /** The known backups, and the files that a repair has set aside, which may still have the value. */
  copies: string[];
  /** Where else the value may live on, such as under another Redis key, with what to do. */
  warnings: string[];
}

export interface ErasedRevisions {
  /** How many values the last attempt has erased. */
  erased: number;
  /** How many values the record still has: a newest one that should stay, and those that were written meanwhile. */
  remaining: number;
  /** The newest erasure, unless none of the revisions ever had a value. */
  last?: Erasure;
  /** As in `Erasure`, even if nothing was erased. */
  warnings: string[];
}

/** The proved place of one put or delete. */
export interface ProvedWrite extends Omit<Commit, "transactionId" | "written"> {
  table: string;
  key: Uint8Array;
  deleted: boolean;
}

/** Where a write is: as the server says, or with `verify` as the ledger proves. */
export interface Commit {
  ledgerId: string;
  /** The sequence of the first operation. */
  sequence: number;
  height: number;
  blockHash: string;
  /** In microseconds since the Unix epoch. */
  timestamp: number;
  /** Whether the same write had been done before. With `verify`, only a value that a write-once key already had counts. */
  existing: boolean;
  /** The id for `bundle`, if the batch spans several shards. */
  transactionId?: string;
  /** With `verify`: the place of each operation, in their order. */
  written?: ProvedWrite[];
}

export interface Table {
  name: string;
  policy: "write-once" | "versioned";
  /** Whether its values can be erased one day. */
  erasable: boolean;
  /** Whether it has proofs of state. */
  proved: boolean;
  /** The condition that new values must meet, if there is one. */
  require?: string;
  /** Only from `createTable`: false if the table had been created before. */
  created?: boolean;
  /** Only from `createTable`: the table's own value of each property that is not as asked, if any. */
  differences?: Record<string, string>;
}

export interface TransactOptions extends VerifiedOptions, EndUserOptions {
  /** Resolves only when the ledger proves that it has the last write of each key. Needs keys. Default: false. */
  verify?: boolean;
  /** It can read any amount at one moment, and meets no conflict. */
  readOnly?: boolean;
}

/** Reads and writes that take effect together or not at all. Its reads see its own writes. */
export interface Transaction {
  /** After the commit, `bundle` proves the transaction by this id. */
  readonly id: string;
  /** After a commit with `verify`: the place of the last write of each key. */
  readonly written?: ProvedWrite[];
  /** With `forUpdate`, it locks the key until the end. */
  get(key: Bytes, options?: Omit<ReadOptions, "signal"> & { forUpdate?: boolean }): Promise<Entry | undefined>;
  scan(options?: Omit<ListOptions, "signal"> & Range): AsyncGenerator<Entry, void>;
  put(key: Bytes, value: Value, options?: { table?: string; ttlSeconds?: number }): Promise<void>;
  delete(key: Bytes, options?: { table?: string }): Promise<void>;
}

export interface WatchOptions extends ReadOptions {
  /** A table, or "*" for all but BlockDB's own. Default: "default". */
  table?: string;
  key?: Bytes;
  prefix?: Bytes;
  /** The first sequence; 0 is the beginning. Default: the entries that are written from now on. */
  from?: number;
  /** The `eventId` of the last entry that was processed. It takes the place of `from`. */
  after?: string;
  /** With shards, the only ledger to watch. */
  ledgerId?: string;
  /** Whether the events carry the values. Default: true. */
  values?: boolean;
  /** After this many milliseconds without even a heartbeat, the client connects again. Default: 45,000. */
  maxSilence?: number;
}

/** Asks for the newest revision of the key `get`, for the revisions of the key `history`, or else for a list. */
export interface ProofOptions extends Omit<ListOptions & GetOptions, "verify">, Range {
  get?: Bytes;
  history?: Bytes;
}

/** Where a write is, as its answer says. A transaction may also have written to other shards. */
export interface Written {
  ledgerId: string;
  height: number;
  transactionId?: string;
}

/** Keeps the newest trusted checkpoint of each ledger, as the text of its signed note. */
export interface CheckpointStore {
  load(ledgerId: string): Promise<string | undefined>;
  /** In one step: stores `next` if the store still has `expected`, and says whether it had. */
  replace(ledgerId: string, expected: string | undefined, next: string): Promise<boolean>;
}

export interface TrustOptions {
  /**
   * The ledger's public keys, as `blockdb-cli key` prints them. With them, every read is verified. In a text, each line is a
   * signer, or each paragraph if it has empty lines. In an array, each element is a signer. The output of
   * `blockdb-cli key list` names all signers itself, and ends the retired keys.
   */
  keys?: string | readonly string[];
  /** How many signers must have signed, in each ledger. Default: 1. */
  threshold?: number;
  /** Where the newest checkpoints are kept. Default: in memory, so that each run accepts the first one that it sees. */
  checkpoints?: CheckpointStore;
}

/** A signed state of a ledger. */
export interface Checkpoint {
  ledgerId: string;
  /** The number of blocks. */
  size: number;
  note: string;
}

/** The proof that a transaction has written exactly these entries. It has no values. */
export interface Bundle {
  /** Anybody can check this text with the public keys. */
  json: string;
  writes: { table: string; key: Uint8Array; deleted: boolean; ledgerId: string; sequence: number; height: number }[];
}

export interface EvidenceOptions
  extends CallOptions,
    Pick<DiffOptions, "from" | "to" | "fromKey" | "toKey" | "kinds" | "author" | "where" | "changedField">,
    Pick<ActivityOptions, "reference" | "keyContains">,
    Pick<FindOptions, "at" | "sinceExpired" | "order">,
    Pick<GroupOptions, "sum" | "groupBy"> {
  /** Asks for what `diff`, `activity` ("log") or `find` lists with the same options. Default: whole histories. */
  question?: "diff" | "log" | "find";
  /** Default: "default". */
  table?: string;
  key?: Bytes;
  prefix?: Bytes;
  /** Leaves out the proof that nothing is missing, so that the file shows no key of another record. */
  withoutCompleteness?: boolean;
}

export interface EvidenceFile {
  html: string;
  /** The headline and the four claims, as `blockdb-cli check` prints them. */
  verdict: import("./verifier/verdict.js").EvidenceVerdict;
  /** Whether the claim Complete is proved, and the period has no break. */
  complete: boolean;
  /** For a question: the claim Complete in the four words of 0.4.0. Prefer `verdict`. */
  selection?: { word: "unproved" | "filtered" | "counted" | "proved"; sentence: string };
  /** The keys of other records that this proof shows. Of some it shows only the beginning. */
  revealedKeys: { key: Uint8Array; whole: boolean }[];
}

/** What a refusal says. */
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
