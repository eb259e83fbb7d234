package entity

import (
	"regexp"
	"sync"
	"time"
	_ "time/tzdata" // Small containers have no zones.
)

// zones has the time zones that were used, by name. There are about 600.
var zones sync.Map

// Zone returns the time zone with a name like "Europe/Berlin", or nil. The empty name is UTC.
func Zone(name string) *time.Location {
	if known, ok := zones.Load(name); ok {
		return known.(*time.Location)
	}
	if !zoneName.MatchString(name) || name == "Local" {
		return nil
	}
	zone, err := time.LoadLocation(name)
	if err != nil {
		return nil
	}
	zones.Store(name, zone)
	return zone
}

// zoneName keeps out other paths to the same file, of which there are any number.
var zoneName = regexp.MustCompile(`^([A-Z][\w+-]{0,31}(/[A-Z][\w+-]{0,31}){0,2})?$`)
