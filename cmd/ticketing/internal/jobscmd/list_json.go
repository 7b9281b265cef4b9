package jobscmd

import (
	"bufio"
	"bytes"
	"cmp"
	"compress/flate"
	"io"
	"slices"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// jsonRows collects the output of jobs --json. It can't print a job on arrival, because the jobs arrive in the order of
// their keys, and the output starts with those that need attention. So it keeps each job compressed until it has all.
type jsonRows struct {
	rows       []jsonRow
	compressor *flate.Writer // reused, because each one allocates about 1 MiB
	err        error         // the first error of add
}

// jsonRow is a job in jsonRows.
type jsonRow struct {
	key        string
	state      jobs.State
	compressed []byte // its JSON
}

// add is a visitor.
func (r *jsonRows) add(e *jobs.Entry) {
	compressed, err := r.compress(&e.Job)
	r.err = cmp.Or(r.err, err)
	r.rows = append(r.rows, jsonRow{e.Job.Key, e.Job.State, compressed})
}

func (r *jsonRows) compress(j *jobs.Job) ([]byte, error) {
	var line, compressed bytes.Buffer
	err := cli.PrintJSON(&line, j)
	if err != nil {
		return nil, err
	}

	// The level is valid, and writing to a buffer can't fail.
	if r.compressor == nil {
		r.compressor, _ = flate.NewWriter(nil, flate.BestSpeed)
	}
	r.compressor.Reset(&compressed)
	r.compressor.Write(bytes.TrimSuffix(line.Bytes(), []byte("\n")))
	r.compressor.Close()
	return bytes.Clone(compressed.Bytes()), nil
}

// print writes the JSON of summary, with the sorted jobs as its rows.
func (r *jsonRows) print(w io.Writer, summary jobs.List) error {
	const startOfRows = `"rows":[`
	var frame bytes.Buffer
	summary.Rows = []jobs.Job{}
	err := cmp.Or(r.err, cli.PrintJSON(&frame, summary))
	if err != nil {
		return err
	}
	before, after, _ := bytes.Cut(frame.Bytes(), []byte(startOfRows))
	slices.SortFunc(r.rows, func(a, b jsonRow) int {
		return jobs.Compare(jobs.Job{Key: a.key, State: a.state}, jobs.Job{Key: b.key, State: b.state})
	})

	out := bufio.NewWriter(w) // it keeps its first error for Flush
	out.Write(before)
	out.WriteString(startOfRows)
	err = r.printRows(out)
	if err != nil {
		return cli.Printed(err)
	}
	out.Write(after)
	return cli.Printed(out.Flush())
}

func (r *jsonRows) printRows(out *bufio.Writer) error {
	var text bytes.Buffer
	decompressor := flate.NewReader(&text)
	for i, row := range r.rows {
		if i > 0 {
			out.WriteByte(',')
		}
		err := decompressor.(flate.Resetter).Reset(bytes.NewReader(row.compressed), nil)
		if err != nil {
			return err
		}
		_, err = text.ReadFrom(decompressor)
		if err != nil {
			return err
		}
		_, err = text.WriteTo(out)
		if err != nil {
			return err
		}
	}
	return nil
}
