"""Paho for Python, at each of the addresses: CERT URL... It prints "ok" for each address and version."""

import queue
import sys
from urllib.parse import urlparse

import paho.mqtt.client as mqtt
from paho.mqtt.packettypes import PacketTypes
from paho.mqtt.properties import Properties

PATIENCE = 60
PAYLOAD = bytes(range(256)) * 400


def check(url, version):
    events = queue.Queue()
    transport = "websockets" if url.scheme.startswith("ws") else "tcp"
    client = mqtt.Client(protocol=version, transport=transport)
    client.username_pw_set("anna", "secret")
    if url.scheme in ("tls", "wss"):
        client.tls_set(sys.argv[1])
    client.on_connect = lambda *_: client.subscribe("paho", 2)
    client.on_subscribe = lambda *_: events.put(None)
    client.on_message = lambda _client, _data, message: events.put(message)
    client.connect(url.hostname, url.port)
    client.loop_start()
    events.get(timeout=PATIENCE)

    properties = None
    if version == mqtt.MQTTv5:
        properties = Properties(PacketTypes.PUBLISH)
        properties.UserProperty = ("unit", "°C")
    for qos in range(3):
        client.publish("paho", PAYLOAD, qos, properties=properties).wait_for_publish()
        message = events.get(timeout=PATIENCE)
        assert message.payload == PAYLOAD and message.qos == min(qos, 1)
        assert properties is None or message.properties.UserProperty == [("unit", "°C")]
    client.disconnect()
    client.loop_stop()
    print("ok")


for address in sys.argv[2:]:
    for protocol in (mqtt.MQTTv311, mqtt.MQTTv5):
        check(urlparse(address), protocol)
