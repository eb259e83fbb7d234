package signin

import (
	"fmt"
	"math"
	"net/netip"
	"os"
	"strings"

	"github.com/oschwald/maxminddb-golang/v2"

	"kith.example/actors/pb"
)

// roundedKm is the maximum error from rounding coordinates to whole degrees.
const roundedKm = 80

// GeoIP looks up the location and network type of IP addresses in local MaxMind DB files.
//
// The operator supplies the files, because they change weekly and have their own licenses. A lookup service would
// learn who signs in.
type GeoIP []*maxminddb.Reader

// ReadGeoIP loads MaxMind DB files into memory. It avoids mmap, because overwriting a mapped file during
// an update would crash the process.
func ReadGeoIP(paths []string) (all GeoIP, err error) {
	for _, path := range paths {
		file, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		m, err := maxminddb.OpenBytes(file)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		all = append(all, m)
	}
	return all, nil
}

// geoRecord is the GeoIP record of an address, with the fields of MaxMind and DB-IP.
type geoRecord struct {
	City struct {
		Names map[string]string `maxminddb:"names"`
	} `maxminddb:"city"`
	Country struct {
		Code string `maxminddb:"iso_code"`
	} `maxminddb:"country"`
	Location *struct {
		Latitude  float64 `maxminddb:"latitude"`
		Longitude float64 `maxminddb:"longitude"`
		RadiusKm  uint32  `maxminddb:"accuracy_radius"`
	} `maxminddb:"location"`
	ASN       uint32 `maxminddb:"autonomous_system_number"`
	Anonymous bool   `maxminddb:"is_anonymous"`
}

// Locate returns the country code and the English city name of an address. Each is empty if unknown.
func (all GeoIP) Locate(address netip.Addr) (country, city string) {
	record := all.find(address)
	return record.Country.Code, record.City.Names["en"]
}

func (all GeoIP) find(address netip.Addr) (n geoRecord) {
	for _, m := range all {
		_ = m.Lookup(address.Unmap()).Decode(&n) // A failed lookup must not block sign-in.
	}
	return n
}

func (n geoRecord) city() string {
	return strings.Trim(fmt.Sprintf("%.40s, %.2s", n.City.Names["en"], n.Country.Code), ", ")
}

func (n geoRecord) region() *pb.Region {
	at := n.Location
	if at == nil {
		return nil
	}
	return &pb.Region{Latitude: int64(math.Round(at.Latitude)), Longitude: int64(math.Round(at.Longitude)), RadiusKm: at.RadiusKm + roundedKm}
}
