package repaircmd

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/core/node"
)

// readChunk is how many bytes of a stream are read at a time.
const readChunk = 1 << 20

// readSnapshot reads a snapshot file into memory. So the file can't change between the check and the
// transfer.
func readSnapshot(p *cli.Program, name string) ([]byte, error) {
	if name == cli.StandardStream {
		return readStream(p.Stdin)
	}
	file, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() {
		return nil, errors.New("not a regular file")
	}
	if info.Size() > node.MaxBackup {
		return nil, fmt.Errorf("file too large: %d bytes, the limit is %d", info.Size(), node.MaxBackup)
	}
	data := make([]byte, info.Size())
	_, err = io.ReadFull(file, data)
	return data, err
}

// readStream joins its chunks only at the end, so that oversized input needs no more memory than the limit.
func readStream(stream io.Reader) ([]byte, error) {
	var chunks [][]byte
	for size := 0; size <= node.MaxBackup; {
		chunk := make([]byte, readChunk)
		n, err := io.ReadFull(stream, chunk)
		chunks, size = append(chunks, chunk[:n]), size+n
		isEnd := errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
		if isEnd && size <= node.MaxBackup {
			return slices.Concat(chunks...), nil
		}
		if err != nil && !isEnd {
			return nil, err
		}
	}
	return nil, fmt.Errorf("input too large: the limit is %d bytes (%d MiB)", node.MaxBackup, node.MaxBackup>>20)
}
