package volume

import (
	"encoding/binary"
	"strings"
)

const sector = 2048 // bytes in an ISO 9660 image

// Sectors of an image with one file. The first 16 are for boot loaders.
const (
	descriptorSector = 16 + iota
	terminatorSector
	littlePathSector
	bigPathSector
	rootSector
	fileSector
)

// isoImage returns an ISO 9660 image with one file. The label and the name consist of capital letters, digits
// and underscores, and the name has an extension. There are no dates, so equal content gives equal images.
func isoImage(label, name string, data []byte) []byte {
	sectors := fileSector + (len(data)+sector-1)/sector
	image := make([]byte, sectors*sector)
	at := func(n int) []byte { return image[n*sector : (n+1)*sector] }

	root := record("\x00", rootSector, sector, true)
	d := at(descriptorSector)
	copy(d, "\x01CD001\x01")
	copy(d[8:], strings.Repeat(" ", 64)) // system and volume identifier
	copy(d[40:], label)
	bothOrders(d[80:], uint32(sectors))
	for _, one := range []int{120, 124} { // one volume, the first of its set
		binary.LittleEndian.PutUint16(d[one:], 1)
		binary.BigEndian.PutUint16(d[one+2:], 1)
	}
	binary.LittleEndian.PutUint16(d[128:], sector)
	binary.BigEndian.PutUint16(d[130:], sector)

	path := []byte{1, 0, 0, 0, 0, 0, 0, 0, 0, 0} // the root directory, which is its own parent
	bothOrders(d[132:], uint32(len(path)))
	binary.LittleEndian.PutUint32(d[140:], littlePathSector)
	binary.BigEndian.PutUint32(d[148:], bigPathSector)
	binary.LittleEndian.PutUint32(path[2:], rootSector)
	binary.LittleEndian.PutUint16(path[6:], 1)
	copy(at(littlePathSector), path)
	binary.BigEndian.PutUint32(path[2:], rootSector)
	binary.BigEndian.PutUint16(path[6:], 1)
	copy(at(bigPathSector), path)

	copy(d[156:], root)
	copy(d[190:], strings.Repeat(" ", 623)) // names of the publisher and others
	for _, date := range []int{813, 830, 847, 864} {
		copy(d[date:], strings.Repeat("0", 16))
	}
	d[881] = 1 // version of the format

	copy(at(terminatorSector), "\xffCD001\x01")
	entries := at(rootSector)
	for _, entry := range [][]byte{root, record("\x01", rootSector, sector, true), record(name+";1", fileSector, len(data), false)} {
		copy(entries, entry)
		entries = entries[len(entry):]
	}
	copy(image[fileSector*sector:], data)
	return image
}

// record returns the entry of a file or directory.
func record(name string, first, size int, dir bool) []byte {
	r := make([]byte, (33+len(name)+1)&^1)
	r[0] = byte(len(r))
	bothOrders(r[2:], uint32(first))
	bothOrders(r[10:], uint32(size))
	if dir {
		r[25] = 2
	}
	binary.LittleEndian.PutUint16(r[28:], 1)
	binary.BigEndian.PutUint16(r[30:], 1)
	r[32] = byte(len(name))
	copy(r[33:], name)
	return r
}

// bothOrders writes a number twice: with its lowest byte first, and with its highest byte first.
func bothOrders(to []byte, n uint32) {
	binary.LittleEndian.PutUint32(to, n)
	binary.BigEndian.PutUint32(to[4:], n)
}
