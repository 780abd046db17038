export { BlockDb } from "./client.js";
export { fieldChanges } from "./differences.js";
export {
  BlockDbError,
  LedgerConflictError,
  MalformedAnswerError,
  OutcomeUnknownError,
  RefusedError,
  StaleCheckpointError,
  UnprovedError,
  UnreachableError,
} from "./errors.js";
export { FileDigest } from "./file-digest.js";
export { search } from "./find/search.js";
export { JsonNumber } from "./json.js";
export { quote } from "./reads.js";
export { Verdict } from "./verdict.js";
export { parseAuthor } from "./verifier/author.js";

/**
 * @typedef {import("./types.js").ActivityEntry} ActivityEntry
 * @typedef {import("./types.js").ActivityOptions} ActivityOptions
 * @typedef {import("./types.js").At} At
 * @typedef {import("./verifier/author.js").Author} Author
 * @typedef {import("./types.js").Bundle} Bundle
 * @typedef {import("./types.js").Bytes} Bytes
 * @typedef {import("./types.js").CallOptions} CallOptions
 * @typedef {import("./types.js").Change} Change
 * @typedef {import("./types.js").ChangeEvent} ChangeEvent
 * @typedef {import("./types.js").ChangeKind} ChangeKind
 * @typedef {import("./types.js").Checkpoint} Checkpoint
 * @typedef {import("./types.js").CheckpointStore} CheckpointStore
 * @typedef {import("./types.js").Commit} Commit
 * @typedef {import("./types.js").Condition} Condition
 * @typedef {import("./types.js").DiffOptions} DiffOptions
 * @typedef {import("./types.js").DiffTotals} DiffTotals
 * @typedef {import("./entry.js").Entry} Entry
 * @typedef {import("./types.js").ErasedRevisions} ErasedRevisions
 * @typedef {import("./types.js").EraseOptions} EraseOptions
 * @typedef {import("./types.js").Erasure} Erasure
 * @typedef {import("./types.js").EvidenceFile} EvidenceFile
 * @typedef {import("./types.js").EvidenceOptions} EvidenceOptions
 * @typedef {import("./types.js").FieldChange} FieldChange
 * @typedef {import("./types.js").FindOptions} FindOptions
 * @typedef {import("./types.js").Gap} Gap
 * @typedef {import("./types.js").GetOptions} GetOptions
 * @typedef {import("./types.js").AgedGetOptions} AgedGetOptions
 * @typedef {import("./types.js").Group} Group
 * @typedef {import("./types.js").GroupOptions} GroupOptions
 * @typedef {import("./types.js").HistoryOptions} HistoryOptions
 * @typedef {import("./types.js").ListOptions} ListOptions
 * @typedef {import("./types.js").Operation} Operation
 * @typedef {import("./types.js").Options} Options
 * @typedef {import("./types.js").Proof} Proof
 * @typedef {import("./types.js").ProofOptions} ProofOptions
 * @typedef {import("./types.js").ProvedWrite} ProvedWrite
 * @typedef {import("./types.js").PutOptions} PutOptions
 * @typedef {import("./types.js").ReadOptions} ReadOptions
 * @typedef {import("./types.js").RecordChange} RecordChange
 * @typedef {import("./types.js").RequestOptions} RequestOptions
 * @typedef {import("./types.js").ScanOptions} ScanOptions
 * @typedef {import("./types.js").SearchOptions} SearchOptions
 * @typedef {import("./types.js").Table} Table
 * @typedef {import("./types.js").TransactOptions} TransactOptions
 * @typedef {import("./types.js").Transaction} Transaction
 * @typedef {import("./types.js").Value} Value
 * @typedef {import("./types.js").WatchOptions} WatchOptions
 * @typedef {import("./types.js").WriteOptions} WriteOptions
 */

/**
 * @template T
 * @typedef {import("./types.js").Listing<T>} Listing
 */

/**
 * @template T
 * @typedef {import("./types.js").Page<T>} Page
 */
