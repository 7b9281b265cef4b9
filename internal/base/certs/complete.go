package certs

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"strings"
)

// signedData is the object identifier with which a PKCS #7 container begins, after at most four bytes.
const signedData = "\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x07\x02"

// CheckComplete returns an error for the first block of a PEM text that package x509 would silently skip. It ignores
// private keys, and any text between the blocks. The text must be the result of input.CleanPEM.
func CheckComplete(text []byte) error {
	for i, block := range splitBlocks(text) {
		if err := checkBlock(block); err != nil {
			return fmt.Errorf("PEM block %d %w", i+1, err)
		}
	}
	return nil
}

// splitBlocks returns the text of each block, also of one that lacks its first or last line.
func splitBlocks(text []byte) (blocks [][]byte) {
	var open []byte
	for line := range bytes.Lines(text) {
		if line[0] == '#' {
			continue
		}
		isFirst, isLast := hasMarker(line, "BEGIN"), hasMarker(line, "END")
		if isFirst && open != nil {
			blocks = append(blocks, open)
			open = nil
		}
		if isFirst || isLast || open != nil {
			open = append(open, line...)
		}
		if isLast {
			blocks = append(blocks, open)
			open = nil
		}
	}
	if open != nil {
		blocks = append(blocks, open)
	}
	return blocks
}

// hasMarker also recognizes a certificate's marker whose dashes an editor has replaced.
func hasMarker(text []byte, word string) bool {
	return bytes.Contains(text, []byte("--"+word+" ")) || bytes.Contains(text, []byte(word+" "+Block))
}

// checkBlock returns an error that continues a sentence about the block.
func checkBlock(text []byte) error {
	block, _ := pem.Decode(text)
	switch {
	case !hasMarker(text, "BEGIN"):
		return errors.New("lacks its first line, -----BEGIN CERTIFICATE-----")
	case !hasMarker(text, "END"):
		return errors.New("lacks its last line, -----END CERTIFICATE-----")
	case block == nil:
		return errors.New("is damaged: copy it again, with its line breaks and dashes")
	case strings.HasSuffix(block.Type, "PRIVATE KEY"), block.Type == NextBlock, block.Type == IssuerBlock:
		return nil
	case isPKCS7(block.Bytes): // Windows labels that as a certificate
		return errors.New("is in the format PKCS#7: convert it with openssl pkcs7 -print_certs -in FILE")
	case block.Type != Block && strings.HasSuffix(block.Type, Block):
		return fmt.Errorf("has the type %.40q: convert it with openssl x509 -in FILE", block.Type)
	case block.Type != Block:
		return fmt.Errorf("has the type %.40q, and isn't a certificate: remove it", block.Type)
	}
	if _, err := x509.ParseCertificate(block.Bytes); err != nil {
		return fmt.Errorf("isn't a valid certificate (%w): copy it again, or remove it", err)
	}
	return nil
}

func isPKCS7(der []byte) bool {
	start := der[:min(len(der), 4+len(signedData))]
	return bytes.Contains(start, []byte(signedData))
}
