// Talking with the lab: what it is, its stream of changes, and what can be asked and done.

export class Lab extends EventTarget {
  info = null;
  broadcast = ""; // plumtree or flood, where the peers have the choice
  connected = false;
  failed = false; // the last attempt to connect has; until then the page is only connecting
  trouble = ""; // why it is not connected, in the lab's own words if it says anything
  lesson = null; // its recording, once the lab has made it
  #about = lessonQuery(); // what each question carries: in a lesson, its scenario and seed
  #tracePage = ""; // the lab's own copy of Jaeger's page, if it serves one
  #source = null;
  #timer = 0;
  #silence = 0; // a timer: the lab says something every 5 s
  #wait = 250;

  constructor(store) {
    super();
    this.store = store;
    // A browser does not reload the page for an address that differs only in its token.
    addEventListener("hashchange", () => this.inLesson || this.open());
  }

  /** ofNodes reports whether the lab runs a user's own nodes. */
  get ofNodes() {
    return this.info?.engine === "node";
  }

  /** workload is that of such nodes, and empty for peers. */
  get workload() {
    return this.ofNodes ? this.info.workload || "broadcast" : "";
  }

  /** inLesson reports whether the page shows a recording, and inRun whether that is a failed run of nodes. */
  get inLesson() {
    return "scenario" in this.#about || this.inRun;
  }

  get inRun() {
    return "run" in this.#about;
  }

  /** #openLesson has the store be the end of a lesson. There is no stream: nothing happens any more. */
  async #openLesson() {
    this.trouble = this.inRun ? "reading the run…" : "recording the lesson…";
    this.#tell("connection");
    try {
      this.lesson = await this.#get(this.inRun ? "/api/run" : "/api/lesson");
      const info = await ask("/api/page");
      this.#tracePage = info.trace_page;
      if (this.inRun) this.info = info;
    } catch (e) {
      this.failed = true;
      this.trouble = e.message;
      return this.#tell("connection");
    }
    if (this.inRun) this.#tell("info");
    this.info ??= { why: "a lesson is a recording: go back to the lab to change something", cannot: {}, data: this.lesson.data };
    this.connected = true;
    this.store.state(this.lesson.state);
    this.#tell("lesson");
    this.#tell("connection");
  }

  /** open listens to the lab, and comes back for as long as the page is open. Another lab may answer then. */
  async open() {
    if (this.inLesson) return this.#openLesson();
    clearTimeout(this.#timer);
    this.#source?.close();
    try {
      const info = await ask("/api/page");
      const given = location.hash.match(/^#token=(\w+)$/);
      if (!info.token && given) Object.assign(info, await accessWith(given[1]));
      // The page has words and tabs for one kind of lab.
      if (this.info && (this.info.workload !== info.workload || this.info.topology !== info.topology)) return location.reload();
      if (this.info && this.info.boot !== info.boot) {
        this.store.clear();
        this.#tell("another");
      }
      this.info = info;
      this.#tracePage = info.trace_page;
      this.#tell("info");
      this.#broadcasts(info.broadcast ? "plumtree" : ""); // the stream says so if they flood
    } catch {
      return this.#again();
    }
    this.#source?.close(); // Another call may have opened one meanwhile.
    const s = (this.#source = new EventSource("/api/stream"));
    s.addEventListener("state", (e) => {
      this.#heard();
      this.store.state(JSON.parse(e.data));
    });
    s.addEventListener("batch", (e) => {
      this.#heard();
      this.store.batch(JSON.parse(e.data), performance.now());
    });
    s.addEventListener("broadcast", (e) => this.#broadcasts(JSON.parse(e.data).broadcast));
    s.addEventListener("beat", () => this.#heard());
    s.addEventListener("error", async () => {
      if (s !== this.#source) return;
      s.close();
      const why = this.connected ? "" : await refusal("/api/stream");
      if (s === this.#source) this.#again(why);
    });
  }

  #broadcasts(kind) {
    if (kind === this.broadcast) return;
    this.broadcast = kind;
    this.#tell("broadcast");
  }

  #heard() {
    this.#wait = 250;
    clearTimeout(this.#silence);
    this.#silence = setTimeout(() => this.#again(), 12_000);
    if (!this.connected) {
      this.connected = true;
      this.failed = false;
      this.trouble = "";
      this.#tell("connection");
    }
  }

  #again(why = "") {
    this.#source?.close();
    this.#source = null;
    clearTimeout(this.#silence);
    if (!this.failed || this.trouble !== why) {
      this.connected = false;
      this.failed = true;
      this.trouble = why;
      this.#tell("connection");
    }
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.open(), this.#wait);
    this.#wait = Math.min(4000, this.#wait * 1.6);
  }

  #tell(type) {
    this.dispatchEvent(new Event(type));
  }

  /** absence says why the page is not connected. */
  get absence() {
    return this.trouble || (this.failed ? "the lab does not answer" : "connecting…");
  }

  /** why is the reason for which a fault cannot be made here, or nothing. */
  why(fault) {
    if (!this.connected) return this.absence;
    return fault === "send" && this.info?.token ? "" : this.info?.why || (this.info?.cannot[fault] ?? "");
  }

  /** send publishes what a person has typed. Its first words become the title of its trace. */
  send(from, text, topic = "", keep = false) {
    return this.#post("/api/send", { from: String(from), text, topic, keep, no_wait: true, title: true });
  }

  sendTraffic(from, text) {
    return this.#post("/api/send", { from: String(from), text, no_wait: true, background: true });
  }

  fault(request) {
    return this.#post("/api/fault", request);
  }

  setBroadcast(broadcast) {
    return this.#post("/api/broadcast", { broadcast });
  }

  setPace(change) {
    return this.#post("/api/pace", change);
  }

  step(filter) {
    return this.#post("/api/step", filter);
  }

  #get(path, query = {}) {
    return ask(path + "?" + new URLSearchParams({ ...query, ...this.#about }));
  }

  #post(path, body) {
    return ask(path, {
      method: "POST",
      headers: { "Content-Type": "application/json", "X-Lab-Token": this.info?.token ?? "" },
      body: JSON.stringify(body),
    });
  }

  explain(id) {
    return this.#get(this.inLesson ? "/api/lesson/explain" : "/api/explain", { message: id });
  }

  trace(id) {
    return this.#get("/api/traces/" + encodeURIComponent(id));
  }

  replay(at, seconds) {
    return this.#get("/api/replay", { at: Math.floor(at), for: seconds });
  }

  /** frames are those around a moment; with null, around now. */
  frames(at, rows, filter) {
    return this.#get("/api/frames", { ...(at === null ? {} : { at }), rows, ...filter });
  }

  nodes() {
    return ask("/api/nodes");
  }

  /** stderr is a node's. Only a recorded run has it as it was at a moment. */
  stderr(peer, at) {
    return this.#get("/api/stderr", { peer, at });
  }

  lessons() {
    return ask("/api/lessons");
  }

  /** jaegerPage is the address of a real Jaeger, or of the lab's own copy of its page. Without either it is empty. */
  get jaegerPage() {
    return this.info?.jaeger || this.#tracePage || "";
  }

  /** jaeger is a trace's address in that page. */
  jaeger(trace) {
    return this.#inJaeger(`trace/${trace}`);
  }

  /** jaegerSearch is the address of a search that lists these traces. Without any, it is that of the empty form. */
  jaegerSearch(traces) {
    if (!traces.length) return this.jaegerPage;
    return this.#inJaeger(`search?${new URLSearchParams(traces.map((trace) => ["traceID", trace]))}`);
  }

  #inJaeger(path) {
    const page = this.jaegerPage;
    if (!page) return "";
    const { scenario, seed } = this.#about;
    const lesson = scenario ? `/lesson/${encodeURIComponent(scenario)}/${encodeURIComponent(seed)}` : "";
    return `${page.replace(/\/$/, "")}${lesson}/${path}`;
  }
}

function lessonQuery() {
  const query = new URLSearchParams(location.search);
  if (query.has("run")) return { run: "" };
  return query.has("scenario") ? { scenario: query.get("scenario"), seed: query.get("seed") ?? "1" } : {};
}

/** accessWith returns the token if the lab accepts it, and otherwise why the buttons are missing. */
async function accessWith(token) {
  const r = await fetch("/api/page", { cache: "no-store", headers: { "X-Lab-Token": token } });
  if (r.ok) return { token, why: "" };
  return { why: "this address has the token of an earlier lab. To use the buttons, open the newest address in the lab's log: docker compose logs lab" };
}

/** refusal is why the lab gives no stream, or nothing: a browser does not tell the error that one was refused with. */
async function refusal(path) {
  const stop = new AbortController();
  try {
    const r = await fetch(path, { cache: "no-store", signal: stop.signal });
    return r.ok ? "" : ((await r.json()).error ?? "");
  } catch {
    return "";
  } finally {
    stop.abort();
  }
}

/** ask returns what the lab answers, or throws the error that it gives. */
async function ask(path, options) {
  const r = await fetch(path, { cache: "no-store", ...options });
  const body = await r.json().catch(() => ({}));
  if (!r.ok) throw new Error(body.error ?? "the lab answers " + r.status);
  return body;
}
