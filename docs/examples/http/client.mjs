// Publishes and reads through a peer's HTTP API. It needs Node.js 18 or later, and no package.
//
//     printf '21.5 °C' | node client.mjs http://127.0.0.1:7070 publish notes
//     node client.mjs http://127.0.0.1:7070 read notes notes.position
import { randomUUID } from "node:crypto";
import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { buffer } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";

const ATTEMPTS = 60;

function exit(why) {
  console.error(why);
  process.exit(1);
}

async function check(response) {
  if (response.status >= 500) throw new Error(await response.text());
  if (!response.ok) exit(`refused: ${await response.text()}`);
}

async function pause(why) {
  console.error(`trying again: ${why}`);
  await sleep(1000);
}

// Returns the peer's answer. All attempts have one key, so the peer publishes only once.
async function publish(peer, topic, body) {
  const url = new URL(`/publish?topic=${encodeURIComponent(topic)}`, peer);
  const headers = { "Idempotency-Key": randomUUID() };
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    const call = new AbortController();
    const timeout = setTimeout(() => call.abort(), 20_000);
    try {
      const response = await fetch(url, { method: "POST", body, headers, signal: call.signal });
      await check(response);
      return (await response.text()).trim();
    } catch (error) {
      await pause(error.cause ?? error);
    } finally {
      clearTimeout(timeout);
    }
  }
  exit("the peer has not acknowledged the message, which may still be delivered");
}

// Yields the whole lines of a stream until it ends or fails.
async function* lines(url) {
  const call = new AbortController();
  const silence = setTimeout(() => call.abort(), 45_000); // A quiet stream has an empty line every 15 seconds.
  try {
    const response = await fetch(url, { signal: call.signal });
    await check(response);
    let rest = ""; // A chunk can end within a line, and even within a character.
    for await (const chunk of response.body.pipeThrough(new TextDecoderStream())) {
      silence.refresh();
      const parts = (rest + chunk).split("\n");
      rest = parts.pop();
      yield* parts.filter(Boolean);
    }
    await pause("the peer has ended the stream");
  } catch (error) {
    await pause(error.cause ?? error);
  } finally {
    clearTimeout(silence);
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
  const url = new URL("/subscribe?history=true&notices=true&keepalive=true", peer);
  url.searchParams.set("topic", topic);
  for (;;) {
    if (existsSync(saved)) url.searchParams.set("after", readFileSync(saved, "utf8"));
    for await (const text of lines(url)) {
      const line = JSON.parse(text);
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
else exit("usage: client.mjs URL publish TOPIC < PAYLOAD, or client.mjs URL read FILTER POSITION-FILE");
