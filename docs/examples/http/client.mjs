// Publishes and reads through a peer's HTTP API. It needs Node.js 18 or later, and no package.
//
//     printf '21.5 °C' | node client.mjs /run/hearsay/peer.sock publish notes
//     node client.mjs /run/hearsay/peer.sock read notes notes.position
//
// The peer's socket needs no key, also at a keyed site. In an open mesh, a URL such as http://127.0.0.1:7070 works too.
import { randomUUID } from "node:crypto";
import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import http from "node:http";
import { buffer, text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";

const ATTEMPTS = 60;

function exit(why) {
  console.error(why);
  process.exit(1);
}

// Returns the response as a stream, which fails after `timeout` milliseconds of silence.
async function request(peer, path, options, body) {
  const isURL = peer.startsWith("http://");
  const call = http.request(new URL(path, isURL ? peer : "http://localhost"), { ...options, socketPath: isURL ? undefined : peer, agent: false });
  call.on("timeout", () => call.destroy(new Error("the peer is silent")));
  const response = await new Promise((resolve, reject) => call.on("response", resolve).on("error", reject).end(body)).catch(error => {
    if (error.code === "EACCES") exit(`this user may not use ${peer}: run as its owner or as a member of its group`);
    throw error;
  });
  if (response.statusCode >= 500) throw new Error(await text(response));
  if (response.statusCode >= 300) exit(`refused: ${await text(response)}`);
  return response;
}

async function pause(why) {
  console.error(`trying again: ${why}`);
  await sleep(1000);
}

// Returns the peer's answer. All attempts have one key, so the peer publishes only once.
async function publish(peer, topic, body) {
  const options = { method: "POST", headers: { "Idempotency-Key": randomUUID() }, timeout: 20_000 };
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    try {
      const response = await request(peer, `/publish?${new URLSearchParams({ topic })}`, options, body);
      return (await text(response)).trim();
    } catch (error) {
      await pause(error);
    }
  }
  exit("the peer has not acknowledged the message, which may still be delivered");
}

// Yields the whole lines of a stream until it ends or fails.
async function* lines(peer, query) {
  try {
    const response = await request(peer, `/subscribe?${query}`, { timeout: 45_000 }); // A quiet stream has an empty line every 15 seconds.
    let rest = ""; // A chunk can end within a line.
    for await (const chunk of response.setEncoding("utf8")) {
      const parts = (rest + chunk).split("\n");
      rest = parts.pop();
      yield* parts.filter(Boolean);
    }
    await pause("the peer has ended the stream");
  } catch (error) {
    await pause(error);
  }
}

function handle(line) {
  if (line.missed || line.gap) console.error("messages may be missing");
  if (!("text" in line)) return; // It is a notice.
  const shown = line.base64 ? `bytes ${Buffer.from(line.base64, "base64").toString("hex")}` : JSON.stringify(line.text);
  console.log(`${line.topic}: ${shown}`);
}

// Handles each message, and then saves its position. After a crash, one may come again.
async function read(peer, topic, saved) {
  const query = new URLSearchParams({ topic, history: true, notices: true, keepalive: true });
  for (;;) {
    if (existsSync(saved)) query.set("after", readFileSync(saved, "utf8"));
    for await (const json of lines(peer, query)) {
      const line = JSON.parse(json);
      handle(line);
      if (!line.position) continue;
      writeFileSync(`${saved}.new`, line.position);
      renameSync(`${saved}.new`, saved);
    }
  }
}

const [peer, command, topic, file] = process.argv.slice(2);
if (command === "publish" && topic) console.log(await publish(peer, topic, await buffer(process.stdin)));
else if (command === "read" && file) await read(peer, topic, file);
else exit("usage: client.mjs SOCKET publish TOPIC < PAYLOAD, or client.mjs SOCKET read FILTER POSITION-FILE");
