package control

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"

	"github.com/ticketing-io/ticketing/core/replica"
)

// Server answers the status requests of other nodes.
type Server struct {
	http http.Server
	mux  *http.ServeMux
}

// NewServer returns a server that answers each request with the result of status.
func NewServer(status func() replica.Status, log *slog.Logger) *Server {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /status", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(status()) // the client notices a broken connection
	})
	return &Server{mux: mux, http: http.Server{
		Handler:        mux,
		ConnContext:    withConn,
		ReadTimeout:    requestTimeout,
		WriteTimeout:   requestTimeout,
		IdleTimeout:    idleTimeout,
		MaxHeaderBytes: maxHeader,
		ErrorLog:       slog.NewLogLogger(log.Handler(), slog.LevelWarn),
	}}
}

// Serve answers requests until Close, and then returns nil.
func (s *Server) Serve(l net.Listener) error {
	if err := s.http.Serve(l); !errors.Is(err, http.ErrServerClosed) {
		return fmt.Errorf("answer other nodes: %w", err)
	}
	return nil
}

// Close waits for the requests in progress. It cuts them if ctx ends first.
func (s *Server) Close(ctx context.Context) error {
	if err := s.http.Shutdown(ctx); err != nil {
		return errors.Join(err, s.http.Close())
	}
	return nil
}
