package signin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"kith.example/actors/pb"
)

const (
	// probeTimeout limits the check that another region's server is up. A user is waiting for it.
	probeTimeout = 3 * time.Second
	// probeTTL is how long the result of that check is cached, so that sign-ups cannot flood the other server.
	probeTTL = 10 * time.Second
)

// A Region is a separate server that stores the accounts of some phone prefixes and countries.
type Region struct {
	// Title is the name shown to users, for example "Europe". Default: the region's name in the configuration.
	Title string `toml:"title"`
	// URL is the address of the region's web client, for example "https://eu.example.com".
	URL string `toml:"url"`
	// Prefixes lists the region's phone prefixes, for example "+31". The longest match of all regions wins.
	Prefixes []string `toml:"prefixes"`
	// Countries lists ISO 3166-1 codes, for example "NL". They apply to sign-ups without a phone number, by IP
	// address, and require a database in network_maps.
	Countries []string `toml:"countries"`
}

var countryCode = regexp.MustCompile(`^[A-Z]{2}$`)

// validateRegions passes each rule of the region settings to must.
func (c Config) validateRegions(must func(ok bool, key, be string)) {
	const listed = "the name of one of the regions"
	_, hasHome := c.Regions[c.HomeRegion]
	_, hasDefault := c.Regions[c.DefaultRegion]
	must(hasHome || c.HomeRegion == "" && len(c.Regions) == 0, "home_region", listed)
	must(hasDefault || c.DefaultRegion == "", "default_region", listed)
	seen := map[string]bool{}
	for _, name := range slices.Sorted(maps.Keys(c.Regions)) {
		region := c.Regions[name]
		key := "regions." + name
		must(private(region.URL), key+".url", safeURL)
		for _, prefix := range region.Prefixes {
			must(numberStart.MatchString(prefix), key+".prefixes", "phone number prefixes, for example +31")
		}
		for _, country := range region.Countries {
			must(countryCode.MatchString(country), key+".countries", "two-letter country codes, for example NL")
		}
		must(len(region.Countries) == 0 || len(c.NetworkMaps) > 0, key+".countries", "empty without a database in network_maps")
		for _, entry := range slices.Concat([]string{region.URL}, region.Prefixes, region.Countries) {
			must(!seen[entry], key, fmt.Sprintf("the only region with %q", entry))
			seen[entry] = true
		}
	}
}

// regionOfNumber returns the name of the region of a phone number in E.164 form, or "" if it has none.
func (c Config) regionOfNumber(number string) string {
	found := c.DefaultRegion
	longest := 0
	for name, region := range c.Regions {
		for _, prefix := range region.Prefixes {
			if len(prefix) > longest && strings.HasPrefix(number, prefix) {
				found = name
				longest = len(prefix)
			}
		}
	}
	return found
}

// regionOfClient returns the name of the region of the client's country, or "" if it has none. The client stays on
// this server if its country is unknown, or if no region lists countries.
func (rq *request) regionOfClient() string {
	country, _ := rq.GeoIP.Locate(rq.From)
	routesByCountry := false
	for name, region := range rq.Regions {
		if slices.Contains(region.Countries, country) {
			return name
		}
		routesByCountry = routesByCountry || len(region.Countries) > 0
	}
	if country == "" || !routesByCountry {
		return rq.HomeRegion
	}
	return rq.DefaultRegion
}

// routeCode rejects a request for a code if a new account for its recipient would belong to another region. It reads
// nothing from the store, so its answer cannot reveal whether the recipient has an account.
//
// It runs first, because even a code request stores a hash of the number and sends the number to an SMS provider.
// A global directory of accounts would store every user outside their region.
func (rq *request) routeCode(req *pb.SendCodeRequest, code *pendingCode) error {
	if len(rq.Regions) == 0 {
		return nil
	}
	region := rq.regionOfClient()
	if code.credential.Method == pb.Credential_PHONE {
		region = rq.regionOfNumber(code.message.To)
		code.foreignNumber = region != rq.HomeRegion
		code.ticket.Notes = append(code.ticket.Notes, region) // The ticket has only the number's hash.
	}
	if req.ExistingAccount || req.Ticket != "" {
		return nil
	}
	return rq.requireHome(region)
}

// routeSignUp returns an error unless this server may create an account for the verified credential c.
func (rq *request) routeSignUp(c *pb.Credential, challenge string) error {
	if c.Method != pb.Credential_PHONE {
		return rq.requireHome(rq.regionOfClient())
	}
	region := rq.HomeRegion // The code may be older than the region settings.
	if notes := rq.tickets.open(challenge).GetNotes(); len(notes) > codeNotes {
		region = notes[codeNotes]
	}
	return rq.requireHome(region)
}

// requireHome returns nil if name is this server's region, and otherwise an error that says where to sign up.
func (rq *request) requireHome(name string) error {
	if len(rq.Regions) == 0 || name == rq.HomeRegion {
		return nil
	}
	region, ok := rq.Regions[name]
	if !ok {
		return errNoRegion
	}
	title := cmp.Or(region.Title, name)
	if !rq.isRegionUp(name) {
		return errRegionUnavailable.With(title, region.URL)
	}
	return errWrongRegion.With(title, region.URL)
}

// A regionProbe is one check of another region's server, which concurrent requests share.
type regionProbe struct {
	expires time.Time
	isUp    func() bool
}

// newRegionProbes returns a place for the latest probe of each region.
func newRegionProbes(regions map[string]Region) map[string]*atomic.Pointer[regionProbe] {
	probes := map[string]*atomic.Pointer[regionProbe]{}
	for name := range regions {
		probes[name] = new(atomic.Pointer[regionProbe])
	}
	return probes
}

// isRegionUp reports whether a region's server responds. The browser cannot check this itself, because the web
// client's Content-Security-Policy blocks other origins.
func (rq *request) isRegionUp(name string) bool {
	latest := rq.regionProbes[name]
	now := rq.Monotonic()
	if old := latest.Load(); old == nil || !now.Before(old.expires) {
		address := rq.Regions[name].URL
		log := rq.Log.With("tenant", rq.Name, "region", name)
		latest.CompareAndSwap(old, &regionProbe{now.Add(probeTTL), sync.OnceValue(func() bool {
			err := probeServer(address)
			if err != nil {
				log.Warn("the server of another region is not responding", "error", err)
			}
			return err == nil
		})})
	}
	return latest.Load().isUp()
}

// probeServer calls SignIn.Methods at the origin of address. The request contains nothing about a user.
func probeServer(address string) error {
	ctx, cancel := context.WithTimeout(context.Background(), probeTimeout)
	defer cancel()
	page, err := url.Parse(address)
	if err != nil {
		return err
	}
	method := url.URL{Scheme: page.Scheme, Host: page.Host, Path: "/v1/SignIn.Methods"}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, method.String(), strings.NewReader("{}"))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/json")
	resp, err := httpClient.Do(req)
	if err != nil {
		return err
	}
	if resp.StatusCode >= http.StatusInternalServerError {
		err = fmt.Errorf("unexpected status %d", resp.StatusCode)
	}
	return errors.Join(err, resp.Body.Close())
}
