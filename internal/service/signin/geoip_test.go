package signin

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/maxmind/mmdbwriter"
	mm "github.com/maxmind/mmdbwriter/mmdbtype"

	"kith.example/actors/pb"
)

// mapFile writes a GeoIP database in which the address of stranger(n) has the nth record, and returns its path.
func mapFile(t *testing.T, networks ...mm.Map) string {
	tree, err := mmdbwriter.New(mmdbwriter.Options{IncludeReservedNetworks: true})
	must(t, err)
	for n, record := range networks {
		must(t, tree.Insert(&net.IPNet{IP: net.IP{10, 0, byte(n), 0}, Mask: net.CIDRMask(24, 32)}, record))
	}
	var file bytes.Buffer
	_, err = tree.WriteTo(&file)
	path := filepath.Join(t.TempDir(), "map.mmdb")
	must(t, errors.Join(err, os.WriteFile(path, file.Bytes(), 0o600)))
	return path
}

func city(name, country mm.String, latitude, longitude mm.Float64) mm.Map {
	return mm.Map{
		"city": mm.Map{"names": mm.Map{"en": name}}, "country": mm.Map{"iso_code": country},
		"location": mm.Map{"latitude": latitude, "longitude": longitude, "accuracy_radius": mm.Uint16(20)},
	}
}

// lastSignIn returns the city and the risks of the latest entry in the security log.
func (a *app) lastSignIn() string {
	e := a.do(&pb.SecurityLogRequest{}).(*pb.SecurityLogResponse).Entries[0]
	return fmt.Sprint(e.City, " ", e.Risks)
}

func TestGeoIP_FindsCityAndAnomalies(t *testing.T) {
	t.Parallel()
	maps, err := ReadGeoIP([]string{
		mapFile(t, city("Leeds", "GB", 53.8, -1.55), city("Sheffield", "GB", 53.38, -1.47), city("Sydney", "AU", -33.87, 151.21)),
		mapFile(
			t,
			mm.Map{},
			mm.Map{"autonomous_system_number": mm.Uint32(2856)},
			mm.Map{},
			mm.Map{"autonomous_system_number": mm.Uint32(16509)},
			mm.Map{"is_anonymous": mm.Bool(true)},
		),
	})
	must(t, err)
	fx := newFixture(t)
	fx.tenant.GeoIP = maps
	fx.tenant.DataCentres = []string{"AS16509"}
	fx.Set(fx.tenant)
	for i, c := range []struct {
		network int
		after   time.Duration
		want    string
	}{
		{1, 0, "Sheffield, GB [NEW_DEVICE NEW_NETWORK]"},
		{2, 16 * time.Hour, "Sydney, AU [NEW_DEVICE NEW_NETWORK IMPOSSIBLE_TRAVEL]"},
		{2, 18 * time.Hour, "Sydney, AU [NEW_DEVICE NEW_NETWORK]"},
		{3, 0, " [NEW_DEVICE NEW_NETWORK DATA_CENTRE]"},
		{4, 0, " [NEW_DEVICE NEW_NETWORK DATA_CENTRE]"},
		{5, 0, " [NEW_DEVICE NEW_NETWORK]"},
	} {
		address := fmt.Sprintf("p%d@example.org", i)
		fx.stranger(0).signIn(address)
		fx.advance(c.after)
		if got := fx.stranger(c.network).signIn(address).lastSignIn(); got != c.want {
			t.Errorf("from network %d after %v: %q, want %q", c.network, c.after, got, c.want)
		}
	}
	ann := fx.stranger(0).signIn(annMail)
	ann.do(&pb.RefreshRequest{RequestId: "1", RefreshToken: ann.tokens.RefreshToken})
	_, link := fx.stranger(2).shows()
	device := ann.do(&pb.ListDevicesRequest{}).(*pb.ListDevicesResponse).Devices[0]
	linked := ann.do(link).(*pb.ShowLinkResponse)
	if device.City != "Leeds, GB" || linked.City != "Sydney, AU" {
		t.Errorf("the device is in %q and the link from %q, want Leeds and Sydney", device.City, linked.City)
	}
}

func TestGeoIP_RejectsTruncatedFile(t *testing.T) {
	t.Parallel()
	path := mapFile(t, city("Leeds", "GB", 53.8, -1.55))
	must(t, os.Truncate(path, 100))
	if _, err := ReadGeoIP([]string{path}); err == nil {
		t.Error("it was read")
	}
}

func TestSIMSwap_WaitsOnKnownNetwork(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	codes := make(chan string, 1)
	var swapped atomic.Bool
	hook := httptest.NewServer(http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		var sent struct{ Data codeMessage }
		_ = json.NewDecoder(r.Body).Decode(&sent) // A decoding error makes the sign-in fail below.
		codes <- sent.Data.Code
		fmt.Fprintf(out, `{"new_sim_card": %v}`, swapped.Load())
	}))
	defer hook.Close()
	fx.configure(Config{Phone: Phone{URL: hook.URL, Secret: "whsec_" + strings.Repeat("abcd", 8)}})
	lengths := map[int]bool{}
	for _, swap := range []bool{false, false, true} {
		swapped.Store(swap)
		a := fx.app()
		sent := a.do(&pb.SendCodeRequest{To: annNumber}).(*pb.SendCodeResponse)
		a.finish(with(&pb.Proof{Challenge: sent.Challenge, Answer: <-codes}))
		lengths[len(sent.Challenge)] = true
		if (a.list().TrustedAt != 0) != swap || len(lengths) > 1 {
			t.Errorf("new card: %v; the sign-in is %s, and challenges have the lengths %v", swap, a.lastSignIn(), lengths)
		}
	}
}
