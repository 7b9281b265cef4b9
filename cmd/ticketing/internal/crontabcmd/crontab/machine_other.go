//go:build !linux

package crontab

import (
	"errors"
	"io/fs"
)

// Local fails, because the lines that it is needed for start ticketing run.
func Local(RunParser) (*Machine, error) { return nil, errors.New("this command requires Linux") }

func lookupAccount(string) *account { return nil }

func (account) allows(string, permission, string) bool { return true }

func ownerAndLinks(fs.FileInfo) (uid uint32, links uint64) { return 0, 1 }
