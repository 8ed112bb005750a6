// MQTT.js, at each of the addresses: CERT URL... It prints "ok" for each address and version.
const assert = require("assert");
const { once } = require("events");
const fs = require("fs");
const { promisify } = require("util");
const mqtt = require("mqtt");

const [cert, ...urls] = process.argv.slice(2);
const payload = Buffer.alloc(100_000, "\x00\xff", "latin1");

async function check(url, protocolVersion) {
  const options = { protocolVersion, username: "anna", password: "secret", ca: fs.readFileSync(cert), reconnectPeriod: 0 };
  const client = mqtt.connect(url.replace("tls:", "mqtts:"), options);
  const call = (method, ...args) => promisify(client[method]).call(client, ...args);
  await once(client, "connect");
  const [granted] = await call("subscribe", "js", { qos: 2 });
  assert.equal(granted.qos, 1);
  for (const qos of [0, 1, 2]) {
    const received = once(client, "message");
    await call("publish", "js", payload, { qos, properties: { contentType: "image/png" } });
    const [, got, packet] = await received;
    assert(got.equals(payload));
    assert(protocolVersion < 5 || packet.properties.contentType === "image/png");
  }
  await call("end");
  console.log("ok");
}

(async () => {
  for (const url of urls) {
    for (const version of [4, 5]) await check(url, version);
  }
})();
