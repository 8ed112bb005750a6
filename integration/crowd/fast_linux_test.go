package crowd

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"hearsay/internal/core/mqtt/packet"
)

const (
	// errandWithin is how long a fast client may take on a busy machine. The slow ones take minutes.
	errandWithin = 30 * time.Second
	// errandEvery is the pause between the errands of one client.
	errandEvery = 5 * time.Second
	// workerID is a session that begins before the table is too full for new ones.
	workerID = "worker"
)

// An errand is what a fast client does beside the slow ones. It checks that its result is complete.
type errand func(round int) error

// runErrands repeats an errand of each kind until stop is closed.
func (c *crowd) runErrands(stop <-chan struct{}) {
	var running sync.WaitGroup
	defer running.Wait()
	for name, do := range map[string]errand{
		"a picture and an alarm": c.recordPicture, "a will": c.awaitWill, "readings beside a job": c.readBesideJob,
		"a batch": postBatch, "an import": postImport, "a list of values": pollValues, "the reports": scrape,
	} {
		running.Go(func() { repeatErrand(c.t, name, do, stop) })
	}
}

func repeatErrand(t *testing.T, name string, do errand, stop <-chan struct{}) {
	var slowest time.Duration
	rounds := 0
	repeat(t, stop, errandEvery, func() error {
		rounds++
		began := time.Now()
		done := make(chan error, 1)
		go func() { done <- do(rounds) }()
		select {
		case err := <-done:
			slowest = max(slowest, time.Since(began))
			if err != nil {
				return fmt.Errorf("%s, round %d: %w", name, rounds, err)
			}
			return nil
		case <-time.After(errandWithin):
			return fmt.Errorf("%s, round %d: the fast client has waited for %v", name, rounds, errandWithin)
		}
	})
	t.Logf("In %d rounds, %s took at most %v.", rounds, name, slowest.Round(time.Millisecond))
}

// pair connects a subscriber to the topics below a prefix, and a device with a will there.
func (c *crowd) pair(prefix string) (subscriber, sender *device, err error) {
	if subscriber, err = c.subscriber(prefix+"-subscriber", prefix+"/#", 1); err != nil {
		return nil, nil, err
	}
	will := &packet.Packet{Type: packet.Publish, Topic: prefix + "/will", Payload: []byte("offline")}
	if sender, err = logIn(staying, &packet.Login{ClientID: prefix + "-sender", Clean: true, Will: will}); err != nil {
		return nil, nil, err
	}
	c.keep(sender)
	return subscriber, sender, nil
}

func (d *device) expect(topic string, payload []byte) error {
	m, err := d.receive()
	if err != nil || m.Topic != topic || m.Text != string(payload) {
		return fmt.Errorf("got %d bytes on %q, want %d on %q: %v", len(m.Text), m.Topic, len(payload), topic, err)
	}
	return nil
}

func (c *crowd) recordPicture(round int) error {
	prefix := fmt.Sprint("door", round)
	recorder, camera, err := c.pair(prefix)
	if err != nil {
		return err
	}
	defer recorder.disconnect()
	defer camera.disconnect()
	alarm := []byte("open")
	if err := cmp.Or(camera.publish(prefix+"/picture", picture, false), camera.publish(prefix+"/alarm", alarm, false)); err != nil {
		return err
	}
	return cmp.Or(recorder.expect(prefix+"/picture", picture), recorder.expect(prefix+"/alarm", alarm))
}

// awaitWill has a device send a large packet and die.
func (c *crowd) awaitWill(round int) error {
	prefix := fmt.Sprint("sensor", round)
	watcher, sensor, err := c.pair(prefix)
	if err != nil {
		return err
	}
	defer watcher.disconnect()
	dump := picture[:70_000]
	if err := cmp.Or(sensor.write(&packet.Packet{Type: packet.Publish, Topic: prefix + "/dump", Payload: dump}), sensor.Close()); err != nil {
		return err
	}
	return cmp.Or(watcher.expect(prefix+"/dump", dump), watcher.expect(prefix+"/will", []byte("offline")))
}

// readBesideJob has a session read at QoS 0 while it leaves a job at QoS 1 unacknowledged.
func (c *crowd) readBesideJob(int) error {
	const readings = 2000
	const prefix = "worker"
	worker, err := dialMQTT(staying, workerID, true)
	if err != nil {
		return err
	}
	c.keep(worker)
	defer worker.disconnect()
	for filter, qos := range map[string]packet.Options{prefix + "/job": 1, prefix + "/reading": 0} {
		if err := cmp.Or(worker.subscribe(filter, qos), worker.await(packet.Suback)); err != nil {
			return err
		}
	}
	if _, err := request("POST", apiAddr, "/publish?topic="+prefix+"/job", strings.NewReader("job")); err != nil {
		return err
	}
	var lines bytes.Buffer
	for i := range readings {
		fmt.Fprintln(&lines, i)
	}
	if _, err := request("POST", apiAddr, "/publish/lines?topic="+prefix+"/reading", &lines); err != nil {
		return err
	}
	var job packet.Packet
	if err := worker.reader.Read(&job); err != nil || job.QoS != 1 {
		return fmt.Errorf("the job has QoS %d: %v", job.QoS, err)
	}
	for i := range readings {
		if err := worker.expect(prefix+"/reading", fmt.Append(nil, i)); err != nil {
			return fmt.Errorf("reading %d: %w", i, err)
		}
	}
	return worker.write(&packet.Packet{Type: packet.Puback, ID: job.ID})
}

func postBatch(int) error {
	answer, err := request("POST", apiAddr, "/publish/lines?topic=readings&ids", bytes.NewReader(fullBatch))
	var batch struct{ Published []struct{ ID string } }
	if err := cmp.Or(err, json.Unmarshal(answer, &batch)); err != nil || len(batch.Published) != batchLines {
		return fmt.Errorf("%d lines have an ID: %v", len(batch.Published), err)
	}
	return nil
}

// postImport sends short lines, and one that needs shared memory.
func postImport(int) error {
	const short = 2000
	lines := strings.Repeat(`{"topic":"rows","text":"`+strings.Repeat(".", 200)+"\"}\n", short)
	lines += `{"topic":"rows","text":"` + strings.Repeat(`\u0001`, 60_000) + "\"}\n"
	answer, err := request("POST", apiAddr, "/import", strings.NewReader(lines))
	var imported struct{ Count int }
	if err := cmp.Or(err, json.Unmarshal(answer, &imported)); err != nil || imported.Count != short+1 {
		return fmt.Errorf("%d lines were imported: %v", imported.Count, err)
	}
	return nil
}

func pollValues(int) error { return listValues("v/%2B/7", valueCount/100) }

func listValues(filter string, want int) error {
	body, err := request("GET", apiAddr, "/values?topic="+filter, nil)
	var list []message
	if err := cmp.Or(err, json.Unmarshal(body, &list)); err != nil || len(list) != want {
		return fmt.Errorf("GET /values has %d of %d values: %v", len(list), want, err)
	}
	return nil
}

func scrape(int) error {
	if _, err := request("GET", metricsAddr, "/metrics", nil); err != nil {
		return err
	}
	_, err := request("GET", apiAddr, "/status", nil)
	return err
}
