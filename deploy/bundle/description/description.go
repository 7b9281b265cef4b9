// Package description defines the file in which a cluster's nodes keep what is needed to recreate its bundle (the generated
// configuration), apart from private keys and admin tokens. DESIGN.md explains how admins share a cluster through it.
package description

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/internal/base/safedecode"
)

const (
	// File is the description's name in a node's directory. It contains client tokens and other secrets.
	File = "description.json.gz"
	// MaxBytes is the size limit of File. It leaves half of an appliance's ISO for the other files.
	MaxBytes = 512 << 10

	format = 1
	// maxUnpacked is the size limit of the JSON in File, in bytes.
	maxUnpacked = 16 << 20
)

// ErrTooLarge means that a description exceeds a size limit.
var ErrTooLarge = fmt.Errorf("the description is too large: the limit is %d bytes, or %d before compression", MaxBytes, maxUnpacked)

// Description describes one revision of a bundle.
type Description struct {
	Revision revision.Revision `json:"revision"`
	// Removed has the IDs of former nodes, and Newcomers those of nodes that may not have joined yet.
	Removed   []string `json:"removed_nodes,omitempty"`
	Newcomers []string `json:"newcomers,omitempty"`
	// Files has the text of each file by its path in the bundle. Parse doesn't check the paths.
	Files map[string]string `json:"files"`
}

// document is the JSON in File.
type document struct {
	Format int `json:"format"`
	Description
}

// Encode returns the content of File, or ErrTooLarge.
func (d Description) Encode() ([]byte, error) {
	text, err := json.Marshal(document{format, d})
	if err != nil {
		return nil, err
	}
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, err = w.Write(text)
	if err := errors.Join(err, w.Close()); err != nil {
		return nil, err
	}
	if len(text) > maxUnpacked || packed.Len() > MaxBytes {
		return nil, ErrTooLarge
	}
	return packed.Bytes(), nil
}

// Parse reads the content of File.
func Parse(data []byte) (Description, error) {
	if len(data) > MaxBytes {
		return Description{}, ErrTooLarge
	}
	var doc document
	text, err := unpack(data)
	if err == nil {
		err = safedecode.Settings.JSON(text, &doc)
	}
	if err != nil {
		return Description{}, fmt.Errorf("the description is damaged: %w", err)
	}
	if doc.Format != format {
		return Description{}, fmt.Errorf("the description has the unsupported format %d: use the version of ticketing that made it", doc.Format)
	}
	if err := doc.Revision.Check(); err != nil {
		return Description{}, fmt.Errorf("the description has an invalid revision: %w", err)
	}
	return doc.Description, nil
}

// unpack reads to the end, where gzip has its checksum.
func unpack(data []byte) ([]byte, error) {
	r, err := gzip.NewReader(bytes.NewReader(data))
	if err != nil {
		return nil, err
	}
	text, err := io.ReadAll(io.LimitReader(r, maxUnpacked+1))
	if len(text) > maxUnpacked {
		return nil, ErrTooLarge
	}
	return text, err
}
