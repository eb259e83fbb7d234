package cli

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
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
