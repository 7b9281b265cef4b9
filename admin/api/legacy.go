package api

import (
	"net/http"

	"github.com/ticketing-io/ticketing/internal/base/legacy"
)

// withOldFields returns a writer that adds the old fields of a route to its answer, if it has any.
func withOldFields(w http.ResponseWriter, path string) http.ResponseWriter {
	if !legacy.HasFields(path) {
		return w
	}
	return oldFieldsWriter{w, path}
}

type oldFieldsWriter struct {
	http.ResponseWriter
	path string
}

// Write expects the whole answer, as answer.JSON writes it.
func (w oldFieldsWriter) Write(data []byte) (int, error) {
	if _, err := w.ResponseWriter.Write(legacy.AddFields(w.path, data)); err != nil {
		return 0, err
	}
	return len(data), nil
}
