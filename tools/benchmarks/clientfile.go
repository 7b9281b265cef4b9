package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"net"
	"os"
)

// clientFileEnv names the client file of a bundle. Without it, all clients use plain TCP and no token.
const clientFileEnv = "TICKETING_CLIENT_FILE"

// These two are from the client file. The scripts give Redis and etcd a certificate of the same bundle.
var (
	clientTLS   *tls.Config
	clientToken string
)

func readClientFile() error {
	path := os.Getenv(clientFileEnv)
	if path == "" {
		return nil
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	var file struct{ CA, Token string }
	err = json.Unmarshal(text, &file)
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}

	roots := x509.NewCertPool()
	found := roots.AppendCertsFromPEM([]byte(file.CA))
	if !found {
		return fmt.Errorf("%s has no CA: use a bundle with generated certificates", path)
	}
	clientTLS, clientToken = &tls.Config{RootCAs: roots}, file.Token
	return nil
}

// dial opens a connection with the deadline of ctx, and with clientTLS.
func dial(ctx context.Context, addr string) (net.Conn, error) {
	connect := new(net.Dialer).DialContext
	if clientTLS != nil {
		connect = (&tls.Dialer{Config: clientTLS}).DialContext
	}
	conn, err := connect(ctx, "tcp", addr)
	if err != nil {
		return nil, err
	}
	deadline, _ := ctx.Deadline() // the zero time means none
	return conn, conn.SetDeadline(deadline)
}
