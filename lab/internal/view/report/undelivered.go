package report

import (
	"encoding/json"
	"fmt"

	"hearsay/internal/quantity"
	"hearsay/peer/node"
)

const fileStatuses = "statuses.json"

// lostByPeers returns the sum of the peers' own counters of lost messages. It returns 0 if the file is missing or damaged.
func lostByPeers(statuses []byte) (lost int) {
	var list []node.Status
	if json.Unmarshal(statuses, &list) != nil {
		return 0
	}
	for i := range list {
		lost += int(list[i].Messages.Lost)
	}
	return lost
}

// deliveries returns the run's delivery counts. If the verdict does not count expired deliveries, it uses the peers' own
// counters.
func (d *Data) deliveries() quantity.Deliveries {
	all := d.Verdict.Figures.Deliveries()
	all.Pending = max(0, all.Pending)
	if all.Expired < 0 {
		all.Expired = max(0, d.peersLost-all.Lost)
	}
	return all
}

// uncounted returns a warning if the verdict omits deliveries that the peers missed, and otherwise "".
func (d *Data) uncounted() string {
	all := d.deliveries()
	if d.Verdict.Figures.Expired >= 0 || all.Expired == 0 {
		return ""
	}
	return fmt.Sprintf("The version of the lab that made this run did not count expired deliveries. The peers' own counters show that at least %s expired, so reliability is at most %s.",
		quantity.Count(all.Expired, "delivery"), quantity.Percent(all.Reliability()))
}

// Warnings returns the sentences that are shown below the verdict if some deliveries were not made.
func (d *Data) Warnings() (list []string) {
	if warning := stallWarning(&d.Verdict); warning != "" {
		list = append(list, warning)
	}
	if undelivered := d.Verdict.Undelivered(); undelivered != "" {
		list = append(list, "Only "+undelivered+".")
	}
	if died := d.Verdict.Died(); died != "" {
		list = append(list, died)
	}
	list = append(list, d.Verdict.Kinds()...)
	list = append(list, nodeNotes(&d.Verdict)...)
	if note := d.uncounted(); note != "" {
		list = append(list, note)
	}
	return list
}
