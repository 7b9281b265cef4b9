// This program prints a backup without locks at the feature level in its argument. record.sh restores it,
// because finalizing can only reach the newest level.
package main

import (
	"log"
	"os"
	"strconv"

	"github.com/ticketing-io/ticketing/core/lock"
)

func main() {
	level, err := strconv.ParseUint(os.Args[1], 10, 32)
	if err != nil {
		log.Fatal(err)
	}
	m := lock.New()
	m.Apply(&lock.Entry{Commands: []lock.Command{{Kind: lock.KindLevel, Level: uint32(level)}}}, new(lock.Outcome))
	if _, err := m.Snapshot().WriteTo(os.Stdout); err != nil {
		log.Fatal(err)
	}
}
