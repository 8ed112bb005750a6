package quantity

import (
	"fmt"
	"reflect"
	"strconv"
	"strings"
)

// Quality is how well a mesh did, live or simulated. Negative is unknown.
type Quality struct {
	Expired    int     `json:"expired" says:"deliveries never made: a cut or a pause outlasted the retention"`
	Pending    int     `json:"pending" says:"deliveries that a cut, a pause or the lack of a link still holds up"`
	Duplicated int     `json:"duplicated" says:"deliveries of what was delivered before"`
	OutOfOrder int     `json:"out_of_order" says:"deliveries after a later one of the same publisher"`
	Unexpected int     `json:"unexpected" says:"deliveries of what no peer published"`
	NeverRead  int     `json:"never_read" says:"messages that died with their publisher"`
	Reliable   float64 `json:"reliability" as:"share" says:"of the deliveries to all living peers were made"`
	RMR        float64 `json:"rmr" says:"duplicate copies for each delivery, nothing broken"`
	LDHMean    float64 `json:"ldh_mean" says:"links to the last peer, on average, nothing broken"`
	LDHMax     int     `json:"ldh_max" says:"links to the last peer, at most, nothing broken"`
	LatencyP50 float64 `json:"latency_ms_p50" says:"from publishing to the last peer: half of the messages that reached all"`
	LatencyP95 float64 `json:"latency_ms_p95" says:"from publishing to the last peer: 95 % of those messages"`
	LatencyMax float64 `json:"latency_ms_max" says:"the slowest delivery of any message"`
	FormedMS   float64 `json:"formed_ms" says:"last start to a whole mesh"`
	HealedMS   float64 `json:"healed_ms" says:"fault, or its end, to a whole mesh"`
	FlowedMS   float64 `json:"flowed_ms" says:"fault, or its end, to the first message after it being everywhere"`
	Announce   float64 `json:"announcements_per_s" says:"of all peers together, nothing broken"`
}

// Figure is a number of a run as a person reads it.
type Figure struct{ Name, Value, Says string }

// Unmeasured is the Value of a figure that was not measured.
const Unmeasured = "–"

// Figures are the fields of a struct, and of those in it, that have a tag `says`, under their names in JSON. A negative
// figure was not measured, and one that JSON would omit is left out. The tag `as:"share"` makes a figure a percentage.
func Figures(of any) (all []Figure) {
	v := reflect.Indirect(reflect.ValueOf(of))
	for i := range v.NumField() {
		field, value := v.Type().Field(i), v.Field(i)
		name, optional, _ := strings.Cut(field.Tag.Get("json"), ",")
		says := field.Tag.Get("says")
		if value.Kind() == reflect.Struct && (optional != "omitzero" || !value.IsZero()) {
			for _, f := range Figures(value.Interface()) {
				all = append(all, Figure{strings.TrimPrefix(name+"."+f.Name, "."), f.Value, f.Says})
			}
		}
		if says == "" || optional != "" && value.IsZero() {
			continue
		}
		text := fmt.Sprint(value)
		switch {
		case value.CanFloat() && value.Float() < 0, value.CanInt() && value.Int() < 0:
			text = Unmeasured
		case field.Tag.Get("as") == "share":
			text = Percent(value.Float())
		case value.CanFloat() && value.Float() < 1000:
			text = strconv.FormatFloat(Round3(value.Float()), 'f', -1, 64)
		case value.CanConvert(reflect.TypeFor[int]()):
			text = Number(int(value.Convert(reflect.TypeFor[int]()).Int()))
		}
		all = append(all, Figure{name, text, says})
	}
	return all
}
