// The tests of the console in a real browser. They run in one process, because they share the servers.

import "./job.js";
import "./activity.js";
import "./add-delete.js";
import "./admin.js";
import "./auditor.js";
import "./changes.js";
import "./data.js";
import "./lists.js";
import "./import.js";
import "./officer.js";
import "./people.js";
import "./questions.js";
import "./sign-on.js";
import "./trust.js";
