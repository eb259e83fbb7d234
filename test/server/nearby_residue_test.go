package server_test

import (
	"encoding/binary"
	"encoding/json"
	"slices"
	"testing"
	"time"

	"kith.example/geo"
)

// areaEncodings returns the forms in which an area could be stored: as text, as the number in a request, as its sort
// order in a key, and as its district in an entity's address.
func areaEncodings(a geo.Area) []string {
	return []string{
		a.String(), string(binary.LittleEndian.AppendUint64(nil, uint64(a))), string(binary.BigEndian.AppendUint64(nil, a.Order())),
		string(binary.BigEndian.AppendUint64(nil, a.District())),
	}
}

// Ann is visible in one city and then in another, and her move to a third is pending. Bob stays visible, so the search
// must find his area.
func TestNearby_HidingLeavesNoResidue(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	at := func(lat, lng float64) geo.Area { return geo.At(geo.Point{Lat: lat, Lng: lng}, geo.Finest) }
	first := at(48.861, 2.336)
	second := at(41.39, 2.17)
	third := at(52.52, 13.4)
	bobs := at(51.51, -0.12)
	hers := slices.Concat(areaEncodings(first), areaEncodings(second), areaEncodings(third))
	for _, restarts := range []bool{false, true} {
		s := startServer(t, t.TempDir())
		ignored := new(json.RawMessage)
		for _, user := range []string{"ann", "bob"} {
			s.MustCall(t, user, "Consents.Give", `{"purpose": "nearby", "version": 1}`, ignored)
			s.MustCall(t, user, "Ages.Declare", `{"birth_date": "1990-05-31"}`, ignored)
		}
		s.MustCall(t, "bob", "Nearby.Show", `{"cell": "`+bobs.String()+`"}`, ignored)
		s.MustCall(t, "ann", "Nearby.Show", `{"cell": "`+first.String()+`"}`, ignored)
		s.MustCall(t, "ann", "Nearby.Show", `{"cell": "`+second.String()+`"}`, ignored)
		s.MustCall(t, "ann", "Nearby.Move", `{"cell": "`+third.String()+`"}`, ignored)
		s.MustCall(t, "ann", "Nearby.Find", `{}`, ignored)
		s.AwaitSettled()
		for _, form := range append(areaEncodings(second), third.String()) {
			if len(findInFiles(t, s.Dir, form)) == 0 {
				t.Fatalf("the test does not find %q, which is there", form)
			}
		}
		if restarts { // A restart puts her rows into SSTables, and their keys into a manifest.
			s.Close(t)
			s = startServer(t, s.Dir)
		}
		s.MustCall(t, "ann", "Nearby.Hide", `{}`, ignored)
		s.purgeAndClose(t, 24*time.Hour)
		if left := findInFiles(t, s.Dir, hers...); len(left) > 0 {
			t.Errorf("restarts: %v; there is still %q", restarts, left)
		}
		if text, order := areaEncodings(bobs)[0], areaEncodings(bobs)[2]; len(findInFiles(t, s.Dir, text)) == 0 || len(findInFiles(t, s.Dir, order)) == 0 {
			t.Errorf("restarts: %v; after the purge the test does not find somebody who is shown", restarts)
		}
	}
}
