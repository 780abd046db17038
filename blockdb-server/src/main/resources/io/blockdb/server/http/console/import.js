// The Import page. The server parses the uploaded file, so the page shows the same result that `blockdb-cli import`
// would give.

import { OutcomeUnknownError, RefusedError } from "./client/index.js";
import { inWords, isIdentifier, newChoices, optionsForm, queryOf } from "./import-options.js";
import { fieldsOf, headView, replacements, reportView } from "./import-report.js";
import { keyed } from "./lit/directives/keyed.js";
import { html, nothing } from "./lit/lit-html.js";
import { address } from "./page.js";
import { action, heading, icon, notice, stored } from "./parts.js";
import { counted, explained } from "./text.js";

/**
 * @import { Table } from "./client/index.js"
 * @import { Choices } from "./import-options.js"
 * @import { Report } from "./import-report.js"
 * @import { Page } from "./page.js"
 */

/**
 * The server's limit on the size of an uploaded file, in MiB. The page checks it too, because a browser often loses the
 * error response to an oversized request.
 */
const FILE_MEGABYTES = 8;
const TIMEOUT = 300_000;
const HEAD_BYTES = 8192;
const HEAD_LINES = 12;
/** The maximum number of identifier-like columns to try as the key. Each attempt costs a dry run. */
const GUESSES_MAX = 4;

/** The state of one import: the chosen file, its options, and the server's latest report. */
class Job {
  /**
   * The names of the columns or JSON fields that the last dry run found.
   * @type {string[]}
   */
  columns = [];
  /**
   * The sheet names, if the file is a workbook with several sheets.
   * @type {string[]}
   */
  sheets = [];
  /** @type {Report | undefined} */
  report;
  problem = "";
  /**
   * The file's first lines, unparsed. They are shown to help the user correct a rejected file.
   * @type {string[]}
   */
  head = [];
  /**
   * Cancels the dry run in progress; undefined if there is none.
   * @type {AbortController | undefined}
   */
  checking;

  /**
   * @param {Page} page
   * @param {string} name
   * @param {Blob} content an in-memory copy of the file, so that the import writes the same bytes that the dry run
   *     checked
   */
  constructor(page, name, content) {
    this.page = page;
    this.name = name;
    this.content = content;
    this.choices = newChoices(name, page.params.get("table"));
  }

  /**
   * @param {Choices} choices
   * @param {{dry_run?: boolean, skip_failed?: boolean}} how
   * @param {AbortSignal} [signal]
   * @returns {Promise<Report>}
   */
  #send(choices, how, signal) {
    // Skipping unchanged rows compares them with the table, which requires read permission.
    const unchanged = this.page.user.reads(choices.table) && !choices.rewrite ? "skip" : "write";
    const query = { ...queryOf(choices), file: this.name, unchanged, ...how };
    return this.page.db.request("import", { query, body: this.content, signal, timeout: TIMEOUT });
  }

  /** Performs a dry run with the current options, cancelling any dry run in progress. */
  async check() {
    this.checking?.abort();
    const own = new AbortController();
    const signal = AbortSignal.any([own.signal, this.page.signal]);
    this.checking = own;
    this.page.redraw();
    try {
      if (this.choices.key === "") {
        const key = await this.#guessKey(signal);
        this.choices.key ||= key;
      }
      const report = await this.#send(this.choices, { dry_run: true }, signal);
      this.#learnColumns(report);
      Object.assign(this, { report, problem: "" });
    } catch (error) {
      if (signal.aborted) {
        return;
      }
      if (error instanceof RefusedError && error.status === 401) {
        this.page.reload();
      }
      if (error instanceof RefusedError && error.sheets) {
        this.sheets = error.sheets;
      }
      // The client reports an unknown outcome as for any write. A dry run writes nothing, so show the underlying error.
      const failure = error instanceof OutcomeUnknownError ? error.cause : error;
      const head = await this.#firstLines();
      if (signal.aborted) {
        return;
      }
      Object.assign(this, { report: undefined, problem: inWords(explained(failure)), head });
    }
    this.checking = undefined;
    this.page.redraw();
  }

  /**
   * Guesses the source of the records' keys by means of dry runs. A file with the columns `key` and `value` is an
   * export, and supplies its own keys. Otherwise the candidates are columns with names like `id`, then the first
   * column, and finally the key template. A column with duplicate values is never chosen, because its rows would
   * overwrite each other.
   * @param {AbortSignal} signal
   */
  async #guessKey(signal) {
    /** @param {string} key */
    const dryRun = (key) => this.#send({ ...this.choices, key, template: "{#line}" }, { dry_run: true }, signal);
    const exported = await dryRun("export").catch((error) => (signal.aborted ? Promise.reject(error) : undefined));
    if (exported && exported.failed < exported.lines) {
      return "export";
    }
    this.#learnColumns(await dryRun("template"));
    const likely = new Set([...this.columns.filter(isIdentifier).slice(0, GUESSES_MAX), ...this.columns.slice(0, 1)]);
    for (const column of likely) {
      if (!(await dryRun(`column ${column}`)).repeated_keys) {
        return `column ${column}`;
      }
    }
    return "template";
  }

  async #firstLines() {
    const bytes = await this.content.slice(0, HEAD_BYTES).arrayBuffer();
    let text;
    try {
      text = new TextDecoder(this.choices.encoding || "UTF-8").decode(bytes);
    } catch {
      return []; // The browser does not know the encoding.
    }
    return text.includes("\0") ? [] : text.trimEnd().split(/\r\n?|\n/, HEAD_LINES);
  }

  /** @param {Report} report */
  #learnColumns(report) {
    const found = report.columns ?? Object.assign({}, ...report.rows.map(fieldsOf));
    if (Object.keys(found).length > 0) {
      this.columns = Object.keys(found);
    }
  }

  /** Performs the import that the last dry run previewed. Leaving the page does not cancel the import. */
  async write() {
    if (this.report && !this.checking) {
      this.report = await this.#send(this.choices, { skip_failed: this.report.failed > 0 });
      document.querySelector("h1")?.focus(); // The focused button is about to disappear.
    }
  }
}

/** @type {import("./page.js").Open} */
export async function open(page) {
  const listTables = () => page.db.tables({ signal: page.signal });
  let tables = await listTables();
  /** @type {Job | undefined} */
  let job;

  /** @param {File | undefined} file */
  const choose = (file) =>
    page.act("choose", async () => {
      if (file && file.size > FILE_MEGABYTES << 20) {
        throw new Error(
          `This file has more than ${FILE_MEGABYTES} MB. The command line imports files of any size: blockdb-cli import FILE --url URL`,
        );
      }
      if (file) {
        job?.checking?.abort();
        tables = await listTables();
        job = new Job(page, file.name, new Blob([await file.arrayBuffer()]));
        job.check();
      }
    });

  /** @param {Job} job */
  const createVersioned = async (job) => {
    await page.db.createTable(job.choices.table, { policy: "versioned", proved: true, signal: page.signal });
    tables = await listTables();
    await job.check();
  };

  // Accept a file that is dropped anywhere on the page. Otherwise the browser would navigate to the file.
  for (const type of /** @type {const} */ (["dragover", "drop"])) {
    const listener = (/** @type {DragEvent} */ event) => {
      if (event.dataTransfer?.types.includes("Files")) {
        event.preventDefault();
        if (type === "drop") {
          choose(event.dataTransfer.files[0]);
        }
      }
    };
    addEventListener(type, listener, { signal: page.signal });
  }

  return () => html`${heading("Import", { below: "Nothing is written until you have seen the dry run." })}
    ${dropZone(job, choose, page.isBusy("choose"))} ${job ? keyed(job, jobView(job, tables, createVersioned)) : nothing}`;
}

/**
 * @param {Job | undefined} job
 * @param {(file: File | undefined) => Promise<void>} choose
 * @param {boolean} busy
 */
function dropZone(job, choose, busy) {
  const chosen = async (/** @type {Event} */ event) => {
    const input = /** @type {HTMLInputElement} */ (event.target);
    await choose(input.files?.[0]);
    input.value = ""; // The same file can then be chosen again, after it was corrected.
  };
  return html`<section class="card drop ${job ? "filled" : ""}" aria-busy=${busy}>
    ${
      job
        ? html`<strong>${stored(job.name)}</strong>`
        : html`${icon("up")}<strong>Drop a file here</strong>
            <span class="soft">Excel (.xlsx), CSV, TSV or JSON, up to ${FILE_MEGABYTES} MB.</span>`
    }
    <label class="button">${job ? "Choose another file" : "Choose a file"}<input type="file" @change=${chosen} /></label>
  </section>`;
}

/**
 * @param {Job} job
 * @param {Table[]} tables
 * @param {(job: Job) => Promise<void>} createVersioned
 */
function jobView(job, tables, createVersioned) {
  const { page, report, choices } = job;
  const table = tables.find(({ name }) => name === choices.table);
  const written = report?.tables ?? [];
  const overridden = written.some((name) => name !== choices.table);
  const replaced =
    report && tables.some(({ name, policy }) => policy === "versioned" && written.includes(name))
      ? replacements(report)
      : nothing;
  if (report && !report.dry_run) {
    const names = written.map((name, i) => [
      i > 0 ? ", " : ` to ${written.length > 1 ? "the tables" : "the table"} `,
      page.user.sees(name) ? html`<a href=${address("table", { table: name })}>${stored(name)}</a>` : stored(name),
    ]);
    return html`<div role="status">
        ${notice("good", html`${counted(report.imported, "record was", "records were")} written${names}.`)}
      </div>
      ${replaced}${reportView(report)}`;
  }
  const writable = tables.filter(({ name }) => page.user.writes(name)).map(({ name }) => name);
  const versioned = table?.policy === "versioned" && page.user.reads(table.name);
  const rule =
    table?.policy === "versioned"
      ? "This table is versioned. An existing key gets a new entry."
      : `This table ${table ? "is" : "is new, and will be"} write-once. Its records can never be corrected.`;
  return html`<section class="card">
      <h2>How to read the file</h2>
      ${optionsForm(choices, { columns: job.columns, sheets: job.sheets, tables: writable, report, versioned }, () => job.check())}
    </section>
    <div role="status" class="outcome" aria-busy=${Boolean(job.checking)}>
      ${job.problem ? problemView(job) : report ? nothing : notice("info", "The server is reading the file.", "dots")}
    </div>
    ${job.problem ? headView(job.head) : nothing}
    ${
      report
        ? html`${replaced}${reportView(report, Boolean(job.checking))}
            ${overridden ? overrideWarning(choices.table, written, tables) : nothing}
            <section class="card title decision">
              <span>${overridden ? html`This writes to ${stored(written.join(", "))}.` : rule}</span>
              <span class="row">
                ${!table && !overridden && page.user.isAdmin ? action(page, "Create it with a history", () => createVersioned(job)) : nothing}
                ${writeButton(job, report)}
              </span>
            </section>`
        : nothing
    }`;
}

/**
 * Renders the warning that an export is written to the tables that its lines name, instead of the chosen one.
 * @param {string} chosen
 * @param {string[]} written
 * @param {Table[]} existing
 */
function overrideWarning(chosen, written, existing) {
  const effectOn = (/** @type {string} */ name) => {
    const policy = existing.find((table) => table.name === name)?.policy;
    return policy === "versioned"
      ? "is versioned. The file’s records replace those with the same key."
      : policy
        ? "is write-once. Its records can never be corrected."
        : "is new, and can never be removed. It is write-once, unless the file defines it otherwise.";
  };
  return notice(
    "warn",
    html`<strong>This file names its own tables, so it is not written ${written.includes(chosen) ? "only " : ""}to “${stored(chosen)}”.</strong>
      ${written.map((name) => html`<p>The table “${stored(name)}” ${effectOn(name)}</p>`)}
      <p>To copy an export into another table, use <code>blockdb-cli import FILE --into TABLE</code>.</p>`,
  );
}

/** @param {Job} job */
const problemView = ({ sheets, choices, problem }) =>
  sheets.length > 1 && !choices.sheet
    ? notice("info", `The workbook has ${sheets.length} sheets. Choose the one to import.`)
    : notice("bad", problem);

/**
 * @param {Job} job
 * @param {Report} report
 */
function writeButton(job, { imported, failed }) {
  if (job.checking || imported === 0) {
    return html`<button type="button" disabled>${job.checking ? "Checking…" : "Nothing to write"}</button>`;
  }
  const label = `Write ${counted(imported, "record")}${failed > 0 ? `, leave out ${counted(failed, "row")}` : ""}`;
  return action(job.page, label, () => job.write(), { primary: true });
}
