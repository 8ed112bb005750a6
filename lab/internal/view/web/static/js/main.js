// The page: what is shown where, and who tells whom of changes.

import { adviceOf } from "./advice.js";
import { Broadcast } from "./broadcast.js";
import { Detail } from "./detail.js";
import { Diagram } from "./diagram.js";
import { $, set } from "./dom.js";
import { Dots } from "./dots.js";
import { repeatGreeting } from "./encore.js";
import { Flights } from "./flights.js";
import { Hands } from "./hands.js";
import { Headline } from "./headline.js";
import { keys } from "./keys.js";
import { Kinds } from "./kinds.js";
import { Lab } from "./lab.js";
import { Layout } from "./layout.js";
import { showLegend } from "./legend.js";
import { Lesson } from "./lesson.js";
import { Lists } from "./lists.js";
import { Newest } from "./newest.js";
import { Nodes, answersAt } from "./nodes.js";
import { learnOpened } from "./opened.js";
import { Pace, saidOfPace } from "./pace.js";
import { showReads } from "./reads.js";
import { Replay } from "./replay.js";
import { Route } from "./route.js";
import { Run } from "./run.js";
import { Scene } from "./scene.js";
import { StateGrid, saidOfTopic, valuesAt } from "./state.js";
import { Store } from "./store.js";
import { Story } from "./story.js";
import { Strip, nameOfFault } from "./strip.js";
import { plain, short, span, worded } from "./text.js";
import { Toolbar } from "./toolbar.js";
import { Traffic } from "./traffic.js";
import { TypeSize } from "./type.js";

const now = new Store(); // live
const lab = new Lab(now);
const type = new TypeSize();
const layout = new Layout();
const dots = new Dots($("dots"));
const route = new Route();
const replay = new Replay(lab, now);
const kinds = new Kinds(dots);
const flights = new Flights({ lab, replay, kinds, store: now });
const newest = new Newest(lab, replay);
const story = new Story();
const scene = new Scene($("stage"), $("links"), $("moves"), { layout, dots, route, replay, flights, newest, story });
const strip = new Strip($("figures"));
const headline = new Headline(lab);
const lists = new Lists(now);
const detail = new Detail(lab, now, dots, route, story);
const hands = new Hands(lab, now, dots);
const toolbar = new Toolbar({ scene, layout, route, dots });
const traffic = new Traffic(lab, now, hands);
const broadcast = new Broadcast(lab, now, hands);
const grid = new StateGrid();
const diagram = new Diagram(lab, replay, dots, now, kinds);
lab.addEventListener("lesson", () => pace.show()); // before the lesson opens the tab of its address
const lesson = new Lesson({ lab, replay, lists, kinds, layout });
const pace = new Pace({ lab, store: now, replay, kinds, hands, route, detail, lesson });
new Nodes({ lab, store: now, replay, kinds, dots, lists, layout, strip });
new Run({ lab, store: now, replay, lists, kinds, detail, pace });
keys({ dots, hands, lists, replay, toolbar, traffic, broadcast, pace, lesson, type });
scene.show(now);

/** shown is the store that the picture shows. */
const shown = () => (replay.live ? now : replay.store);

for (const store of [now, replay.store]) {
  store.addEventListener("state", () => store === shown() && (scene.show(store), refresh()));
  store.addEventListener("batch", (e) => {
    if (store !== shown()) return;
    scene.changed(e.detail);
    refresh();
  });
}

// The headline and the advice take their room before the dots get their places, or these would jump.
now.addEventListener("state", () => (tellStory(), scene.resize()), { once: true });
repeatGreeting(now, story, scene);

/** refresh writes everything around the picture, at most ten times a second: nobody reads faster. */
let refreshing = 0;
function refresh() {
  refreshing ||= setTimeout(write, 100);
}

function write() {
  refreshing = 0;
  tellStory();
  strip.show(shown(), shown().last("messages"), story.covers(shown().last("messages")));
  hands.suggest();
  lists.redraw();
  toolbar.show();
  pace.show();
  grid.show(shown());
  values();
  if (lab.workload === "g-counter") showReads(now, shown(), replay.live ? Infinity : replay.at, replay.newest);
  showLegend({ store: shown(), scene, route, replay, flights });
  set($("wrong"), wrong(shown()));
  connection();
  if (realTime === replay.realTime) return;
  realTime = replay.realTime;
  scene.pulses.clear();
  scene.redraw();
}

/** tellStory writes what the picture is about, and what to try next. Lessons and nodes have their own words. */
function tellStory() {
  const tells = !lab.inLesson && !lab.ofNodes;
  const changed = tells ? story.update(shown(), replay.live ? replay.newest : replay.at) : story.clear();
  if (changed) {
    scene.redraw();
    detail.showNewest();
  }
  if (replay.live) learnOpened(story, lab, now).then((learned) => learned && scene.redraw());
  headline.show(shown(), story, route.account);
  $("advice").hidden = !tells || !lab.connected;
  if (replay.live) set($("advice-text"), adviceOf(lab, now, story));
}

let realTime = true; // as the picture shows it
replay.addEventListener("shown", refresh);
route.addEventListener("change", refresh);
pace.addEventListener("step", () => {
  diagram.show();
  flights.ask();
});
flights.addEventListener("trouble", (e) => hands.tell("The frames cannot be shown: " + e.detail, true));
headline.addEventListener("trace", (e) => detail.trace(e.detail.trace, nameOfFault(e.detail)));

/** values shows one topic in the picture, or what nodes have answered. */
function values() {
  const topic = grid.featured(shown());
  if (dots.showValues(lab.ofNodes ? answersAt(shown(), lab.workload) : valuesAt(topic))) scene.redraw();
  set($("featured"), saidOfTopic(topic));
  $("featured").className = topic?.state ?? "";
}

const when = () => (lab.inRun ? "◷ a recorded run" : lab.lesson ? "◷ a lesson" : replay.live ? saidOfPace(now.pace) : "◷ the past");

lists.addEventListener("tab", refresh);
grid.addEventListener("topic", refresh);
grid.addEventListener("pick", (e) => detail.message(e.detail));
flights.addEventListener("pick", (e) => detail.packet(e.detail));
diagram.addEventListener("pick", (e) => detail.packet(e.detail));

function scaleType() {
  layout.scale = type.large ? 1.3 : 1;
  scene.resize();
}
type.addEventListener("change", scaleType);
scaleType();

/** wrong says what goes on being wrong, and what the coloured areas are. */
function wrong({ figures, cut }) {
  const apart = layout.cells.length > 1 ? "no message passes between the areas" : "";
  // Only a cut parts nodes. Their areas stay for a moment after its end.
  const parts = apart && !lab.ofNodes && "The mesh is in parts: " + apart;
  const words = [figures?.churn, cut.length > 1 ? "The network is cut" + (apart && ": " + apart) : parts];
  return words.filter(Boolean).map((w) => w + ".").join(" ");
}

now.addEventListener("change", (e) => {
  now.heard = performance.now();
  detail.changed(e.detail.batch ?? e.detail);
  if (replay.live) hands.faults(e.detail.batch?.faults);
  if (replay.live && now.pace) replay.show(); // the time at which it is paused
  selectSent();
  linkToJaeger();
});

/** linkToJaeger leads to people's messages, which the traces of dials and probes would bury in Jaeger's own search. */
function linkToJaeger() {
  const link = $("jaeger");
  const href = lab.jaegerSearch(now.personTraces);
  if (link.getAttribute("href") !== href) link.href = href;
  link.hidden = !href;
}

// What the user sends is selected if it would not be seen otherwise: in traffic, or beside another selected message.
let sent = ""; // its ID, until the stream tells of it
hands.addEventListener("sent", (e) => {
  sent = traffic.on || route.account ? e.detail : "";
  story.typed(e.detail);
  // The details turn to its hops, unless the user is looking at a running peer.
  if (!sent && !lab.ofNodes && ![...dots.selected].some((n) => now.peers.get(n)?.alive)) dots.select([]);
  selectSent();
});

function selectSent() {
  const m = sent && [...now.messages.values()].find((m) => m.id === sent);
  if (!m) return;
  sent = "";
  detail.message(m);
}

route.addEventListener("change", () => {
  if (route.account) lists.mark("messages", route.account.n);
  else lists.unmark("messages");
});

lab.addEventListener("connection", connection);
lab.addEventListener("info", () => {
  document.title = `${lab.info.name} · hearsay lab`;
  linkToJaeger();
  connection();
});
lab.addEventListener("another", () => {
  replay.goLive();
  layout.clear();
  story.clear();
  dots.select([]);
  detail.hint();
  scene.show(now);
  hands.tell("The lab was restarted.");
});

function connection() {
  const live = $("live");
  live.classList.toggle("off", lab.failed);
  live.classList.toggle("waiting", !lab.connected && !lab.failed);
  live.classList.toggle("past", !replay.live || !replay.moving);
  set(live, lab.connected ? when() : lab.inRun ? "○ a recorded run" : lab.inLesson ? "○ a lesson" : `○ ${lab.absence}${lab.failed ? "; trying again" : ""}`);
  set($("empty"), lab.connected ? worded("No peers yet.") : plain(lab.absence));
  document.body.classList.toggle("off", lab.failed);
  hands.show();
}

replay.addEventListener("past", () => {
  hands.past(true);
  scene.show(replay.store);
  connection();
});
replay.addEventListener("moment", () => {
  lists.at(replay.store, replay.at);
  detail.at(replay.store, replay.at);
  if (!replay.moving) scene.redraw();
  refresh();
  connection();
});
replay.addEventListener("live", () => {
  hands.past(false);
  lists.at(now, Infinity);
  detail.at(now, Infinity);
  scene.show(now);
  refresh();
  connection();
});

dots.addEventListener("select", () => {
  scene.chosen = dots.selected;
  scene.redraw();
  hands.suggest();
  if (dots.selected.size === 1) detail.peer([...dots.selected][0]);
  else if (!dots.selected.size) detail.hint();
});
lists.addEventListener("pick", (e) => detail.pick(e.detail.tab, e.detail.value));

// What is beneath the pointer: a peer's links stand out, a link says what it is.
dots.addEventListener("hover", (e) => {
  scene.pointed = e.detail;
  scene.redraw();
});
$("stage").addEventListener("pointermove", (e) => {
  const tip = $("tip");
  const box = $("stage").getBoundingClientRect();
  const x = e.clientX - box.left;
  const y = e.clientY - box.top;
  const l = e.target.closest(".dot, .legend, .toolbar") ? null : scene.linkAt(x, y);
  tip.hidden = !l;
  if (!l) return;
  const s = shown();
  const [from, to] = [l.from, l.to].map((n) => short(s.name(n), 24));
  const arrow = l.state !== "up" || !l.eager ? "–" : l.push[0] && l.push[1] ? "↔" : l.push[0] ? "→" : "←";
  const mode = l.state !== "up" ? l.state : l.eager ? "eager, carries messages" : "lazy, carries only sequence numbers";
  set(tip, `${from} ${arrow} ${to}: ${mode}; dialled by ${from} ${span(s.at - l.since)} ago` + (l.rtt_us ? `; round trip ${span(l.rtt_us / 1000)}` : ""));
  if (lab.ofNodes) set(tip, `${from} and ${to} ${lab.workload === "broadcast" ? "are neighbors in the topology" : "can reach each other"}`);
  tip.style.transform = `translate(${Math.min(x + 12, box.width - tip.offsetWidth - 6)}px, ${Math.max(4, y - 32)}px)`;
});
$("stage").addEventListener("pointerleave", () => ($("tip").hidden = true));
$("stage").addEventListener("click", (e) => e.target.closest(".dot, .legend, .toolbar") || dots.select([]));

setInterval(() => {
  replay.tick();
  refresh(); // the layout settles after the last change, also while time stands still
}, 500);

// For whoever measures the page from outside.
window.hearsay = { scene, layout, story, store: now, lab, replay, route, pace, kinds, flights };

lab.open();
