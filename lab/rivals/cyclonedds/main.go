// Command cyclonedds is Eclipse Cyclone DDS: a writer and a reader of one topic in each peer. Four settings let messages
// outlive a cut.
//
//   - The writer is reliable and keeps all: it keeps a message until every reader has it.
//   - LeaseDuration is as long as messages are to be kept, in place of 10 seconds: after that, others take a silent peer for
//     dead, and are owed nothing.
//   - WhcHigh and WhcHighInit are 64 MiB, in place of 500 and 30 kB: when so much is not acknowledged, the writer takes no more.
//   - WhcAdaptive is off: else WhcHigh falls while much is sent again, as after a cut, and a writer may wait for a dead reader.
//
// WriteBatch stays off: with it the writer is some eight times as fast, and a message waits until others follow.
//
// Nothing lets messages outlive the machine of their writer. The durability kinds TRANSIENT and PERSISTENT would, with a service
// that keeps them, and Cyclone DDS does not implement them (its issues 682 and 2054); TRANSIENT_LOCAL keeps them in the writer.
// Runs that start peers again use that, with the retention as the lifespan, so that a reader that returns gets what writers have.
package main

//go:generate idlc Said.idl

// #cgo LDFLAGS: -lddsc
// #include <stdlib.h>
// #include "Said.h"
// #include "dds/dds.h"
import "C"

import (
	"errors"
	"fmt"
	"unsafe"

	"hearsay/lab/rivals/plain"
)

const config = `<CycloneDDS><Domain><Discovery><LeaseDuration>%vs</LeaseDuration></Discovery>
<Internal><Watermarks><WhcHigh>64MiB</WhcHigh><WhcHighInit>64MiB</WhcHighInit><WhcAdaptive>false</WhcAdaptive></Watermarks></Internal></Domain></CycloneDDS>`

// maxText is enough for what the lab has peers say.
const maxText = 70_000

func check(code C.dds_return_t) error {
	if code < 0 {
		return errors.New(C.GoString(C.dds_strretcode(-code)))
	}
	return nil
}

func must(entity C.dds_entity_t) C.dds_entity_t {
	plain.Must(check(C.dds_return_t(entity)))
	return entity
}

func main() {
	must(C.dds_create_domain(0, C.CString(fmt.Sprintf(config, plain.Retain().Seconds()))))
	participant := must(C.dds_create_participant(0, nil, nil))
	topic := must(C.dds_create_topic(participant, &C.Said_desc, C.CString("Said"), nil, nil))
	qos := C.dds_create_qos()
	C.dds_qset_reliability(qos, C.DDS_RELIABILITY_RELIABLE, 10e9)
	C.dds_qset_history(qos, C.DDS_HISTORY_KEEP_ALL, 0)
	if plain.Restarts {
		const unlimited = -1
		C.dds_qset_durability(qos, C.DDS_DURABILITY_TRANSIENT_LOCAL)
		C.dds_qset_durability_service(qos, 0, C.DDS_HISTORY_KEEP_ALL, 0, unlimited, unlimited, unlimited)
		C.dds_qset_lifespan(qos, C.dds_duration_t(plain.Retain()))
	}
	reader, writer := must(C.dds_create_reader(participant, topic, qos, nil)), must(C.dds_create_writer(participant, topic, qos, nil))
	wait := must(C.dds_create_waitset(participant))
	must(C.dds_set_status_mask(reader, C.DDS_DATA_AVAILABLE_STATUS))
	must(C.dds_waitset_attach(wait, reader, 0))
	go func() {
		for {
			must(C.dds_waitset_wait(wait, nil, 0, C.DDS_INFINITY))
			var samples [64]unsafe.Pointer
			var info [64]C.dds_sample_info_t
			for {
				n := must(C.dds_take(reader, &samples[0], &info[0], 64, 64))
				if n == 0 {
					break
				}
				for i := range n {
					if info[i].valid_data {
						plain.Hear([]byte(C.GoString((*C.Said)(samples[i]).message)))
					}
				}
				C.dds_return_loan(reader, &samples[0], n)
				clear(samples[:])
			}
		}
	}()
	text := unsafe.Slice((*byte)(C.malloc(maxText)), maxText)
	said := C.Said{message: (*C.char)(unsafe.Pointer(&text[0]))}
	plain.Publish(func(message []byte) error {
		text[copy(text[:maxText-1], message)] = 0
		return check(C.dds_write(writer, unsafe.Pointer(&said)))
	})
}
