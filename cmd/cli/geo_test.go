package cli

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"kith/geo"
)

func TestAServerShowsPeopleOnTheMapOfItsOperator(t *testing.T) {
	const farm, district = "8826f5303bfffff", "8526f533fffffff"
	dir := t.TempDir()
	c := GeoAreasCmd{Census: filepath.Join(dir, "census.csv"), Map: filepath.Join(dir, "ours.areas")}
	must(t, os.WriteFile(c.Census, []byte("# A town that the built-in map does not know.\n200000,38.6,-99.2\n"), 0o600))
	var out bytes.Buffer
	if err := c.run(&out); err == nil || !strings.Contains(err.Error(), "add --towns") {
		t.Fatalf("a whole town in one cell gives %v", err)
	}
	c.Towns = true
	must(t, c.run(&out))
	for want, settings := range map[string][]string{district: nil, farm: {"tenants.demo.areas=" + c.Map}} {
		s := serve(t, t.TempDir(), settings...)
		var shown struct{ Area string }
		s.do(t, "ann", "Consents.Give", `{"purpose": "nearby", "version": 1}`, &shown)
		if s.do(t, "ann", "Nearby.Show", `{"cell": "`+farm+`"}`, &shown); shown.Area != want {
			t.Errorf("with %v she is shown in %s, want %s", settings, shown.Area, want)
		}
	}

	must(t, os.WriteFile(c.Census, []byte("900 38.6 -99.2\n"), 0o600))
	if c.Check = true; !strings.Contains(c.run(&out).Error(), "breaks its promise") {
		t.Error("the map passes although the town has shrunk")
	}
	must(t, os.Truncate(c.Map, 1000))
	if _, err := tryToServe(t, t.TempDir(), "tenants.demo.areas="+c.Map); err == nil || !strings.Contains(err.Error(), "not a whole map") {
		t.Errorf("a server with a truncated map gives %v", err)
	}
}

// formsOf returns an area as text, as the number in a request, as its order in a key, and its district, as in the
// address of an entity.
func formsOf(a geo.Area) []string {
	return []string{
		a.String(), string(binary.LittleEndian.AppendUint64(nil, uint64(a))), string(binary.BigEndian.AppendUint64(nil, a.Order())),
		string(binary.BigEndian.AppendUint64(nil, a.District())),
	}
}

// She is shown in one city, then in another, and a move to a third waits. Bob stays, so the search must find him.
func TestNoFileSaysWhereSomebodyWasWhoHasHidden(t *testing.T) {
	at := func(lat, lng float64) geo.Area { return geo.At(geo.Point{Lat: lat, Lng: lng}, geo.Finest) }
	first, second, third, bobs := at(48.861, 2.336), at(41.39, 2.17), at(52.52, 13.4), at(51.51, -0.12)
	hers := slices.Concat(formsOf(first), formsOf(second), formsOf(third))
	for _, restarts := range []bool{false, true} {
		s, ignored := serve(t, t.TempDir()), new(json.RawMessage)
		for _, user := range []string{"ann", "bob"} {
			s.do(t, user, "Consents.Give", `{"purpose": "nearby", "version": 1}`, ignored)
		}
		s.do(t, "bob", "Nearby.Show", `{"cell": "`+bobs.String()+`"}`, ignored)
		s.do(t, "ann", "Nearby.Show", `{"cell": "`+first.String()+`"}`, ignored)
		s.do(t, "ann", "Nearby.Show", `{"cell": "`+second.String()+`"}`, ignored)
		s.do(t, "ann", "Nearby.Move", `{"cell": "`+third.String()+`"}`, ignored)
		s.do(t, "ann", "Nearby.Find", `{}`, ignored)
		s.settled()
		for _, form := range append(formsOf(second), third.String()) {
			if len(leftIn(t, s.dir, form)) == 0 {
				t.Fatalf("the test does not find %q, which is there", form)
			}
		}
		if restarts { // Then her rows are in tables, and their keys in a manifest.
			s.end(t)
			s = serve(t, s.dir)
		}
		s.do(t, "ann", "Nearby.Hide", `{}`, ignored)
		s.purgesAfter(t, 24*time.Hour)
		if left := leftIn(t, s.dir, hers...); len(left) > 0 {
			t.Errorf("restarts: %v; there is still %q", restarts, left)
		}
		if text, order := formsOf(bobs)[0], formsOf(bobs)[2]; len(leftIn(t, s.dir, text)) == 0 || len(leftIn(t, s.dir, order)) == 0 {
			t.Errorf("restarts: %v; after the purge the test does not find somebody who is shown", restarts)
		}
	}
}
