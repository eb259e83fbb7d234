package entity

import (
	"regexp"
	"sync"
	"time"
	_ "time/tzdata" // Small containers have no zones.
)

// zones caches time zones by name. Only about 600 exist, so it needs no eviction.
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

// zoneName rejects alternative paths to the same zone file, which would let the cache grow without limit.
var zoneName = regexp.MustCompile(`^([A-Z][\w+-]{0,31}(/[A-Z][\w+-]{0,31}){0,2})?$`)
