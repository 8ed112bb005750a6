package data

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"hearsay/internal/core/segment"
	"hearsay/peer/api"
	"hearsay/peer/cli/internal/display"
	"hearsay/peer/cli/internal/iostreams"
)

// dataCheckCmd says how much of a data folder is intact.
type dataCheckCmd struct {
	dataFolder
	JSON bool `name:"json" help:"Print the result as JSON."`
}

// folderReport is the result of `peer data check`.
type folderReport struct {
	OK           bool            `json:"ok"`
	Messages     int             `json:"messages"`
	Publishers   int             `json:"publishers"`
	Oldest       time.Time       `json:"oldest,omitzero"`
	Newest       time.Time       `json:"newest,omitzero"`
	Segments     []segmentReport `json:"segments"`
	MissingAtEnd int             `json:"missing_at_end"`
	Values       valueReport     `json:"values"`
}

type segmentReport struct {
	Name          string `json:"name"`
	Bytes         int64  `json:"bytes"`
	Records       int    `json:"records"`
	DamagedBytes  int64  `json:"damaged_bytes"`
	TornBytes     int64  `json:"torn_bytes"`
	MissingBefore int    `json:"missing_before"`
	Error         string `json:"error,omitempty"`
}

func (c *dataCheckCmd) Run(s *iostreams.Streams) error {
	content, err := c.read(nil)
	if err != nil {
		return err
	}
	content.end()
	report := content.report()
	var out bytes.Buffer
	if c.JSON {
		err = api.NewEncoder(&out).Encode(report)
	} else {
		err = report.write(&out)
	}
	return errors.Join(err, iostreams.WriteLines(s.Out, out.Bytes()), content.damage())
}

func (c *folderContent) report() *folderReport {
	r := &folderReport{OK: c.damage() == nil, Segments: []segmentReport{}, MissingAtEnd: c.MissingAtEnd}
	r.Values = c.values.report()
	for _, stock := range c.Stocks() {
		r.Publishers++
		for _, run := range stock.Runs {
			if oldest := time.Unix(0, run.Oldest); r.Messages == 0 || oldest.Before(r.Oldest) {
				r.Oldest = oldest.UTC()
			}
			if newest := time.Unix(0, run.Newest); r.Messages == 0 || newest.After(r.Newest) {
				r.Newest = newest.UTC()
			}
			r.Messages += int(run.Count())
		}
	}
	for i := range c.Segments {
		r.Segments = append(r.Segments, reportSegment(&c.Segments[i]))
	}
	return r
}

func reportSegment(s *segment.Segment) segmentReport {
	r := segmentReport{Name: s.Name, Bytes: s.Size, Records: s.Messages, DamagedBytes: s.Damaged, TornBytes: s.Unfinished(), MissingBefore: s.Missing}
	if s.Err != nil {
		r.Error = s.Err.Error()
	}
	return r
}

func (r *folderReport) write(out *bytes.Buffer) error {
	rows := []byte("segment\tbytes\trecords\tstate\n")
	for _, s := range slices.Concat(r.Segments, r.Values.Segments) {
		rows = fmt.Appendf(rows, "%s\t%d\t%d\t%s\n", s.Name, s.Bytes, s.Records, s.state())
	}
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	_, err := table.Write(rows)
	err = errors.Join(err, table.Flush())
	if r.MissingAtEnd > 0 {
		fmt.Fprintf(out, "segments missing at the end: %d\n", r.MissingAtEnd)
	}
	r.Values.writeSummary(out)
	fmt.Fprintf(out, "messages: %d, publishers: %d", r.Messages, r.Publishers)
	if r.Messages > 0 {
		fmt.Fprintf(out, ", from %s to %s", r.Oldest.Format(time.RFC3339), r.Newest.Format(time.RFC3339))
	}
	if r.OK {
		out.WriteString("; no damage")
	}
	out.WriteByte('\n')
	return err
}

func (s *segmentReport) state() string {
	var words []string
	if s.MissingBefore > 0 {
		words = append(words, fmt.Sprintf("segments missing before it: %d", s.MissingBefore))
	}
	if s.DamagedBytes > 0 {
		words = append(words, fmt.Sprintf("%d bytes damaged", s.DamagedBytes))
	}
	if s.Error != "" {
		words = append(words, string(display.AppendEscaped(nil, []byte(s.Error))))
	}
	if len(words) == 0 {
		words = append(words, "ok")
	}
	if s.TornBytes > 0 {
		words = append(words, fmt.Sprintf("ends with an unfinished write of %d bytes", s.TornBytes))
	}
	return strings.Join(words, ", ")
}
