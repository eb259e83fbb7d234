package media

import (
	"bytes"
	"encoding/binary"
)

const (
	exifPrefix     = "Exif\x00\x00"
	orientationTag = 0x0112
	typeShort      = 3
)

// readOrientation returns the Exif orientation, from 1 to 8. It returns 1 (upright) if the tag is missing
// or invalid.
func readOrientation(exif []byte) int {
	exif = bytes.TrimPrefix(exif, []byte(exifPrefix))
	var order binary.ByteOrder
	switch {
	case len(exif) < 8:
		return 1
	case hasAt(exif, 0, "II*\x00"):
		order = little
	case hasAt(exif, 0, "MM\x00*"):
		order = big
	default:
		return 1
	}
	at := int64(order.Uint32(exif[4:]))
	if at+2 > int64(len(exif)) {
		return 1
	}
	entries := exif[at+2:]
	for n := order.Uint16(exif[at:]); n > 0 && len(entries) >= 12; n, entries = n-1, entries[12:] {
		value := order.Uint16(entries[8:])
		if order.Uint16(entries) == orientationTag && order.Uint16(entries[2:]) == typeShort && 1 <= value && value <= 8 {
			return int(value)
		}
	}
	return 1
}

// minimalExif returns Exif data that contains only the orientation tag.
func minimalExif(orientation int) []byte {
	return []byte{
		'M', 'M', 0, '*', 0, 0, 0, 8, // TIFF header, with the offset of the first directory
		0, 1, // number of entries
		orientationTag >> 8, orientationTag & 0xff, 0, typeShort, 0, 0, 0, 1, 0, byte(orientation), 0, 0,
		0, 0, 0, 0, // no next directory
	}
}
