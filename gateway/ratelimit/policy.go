package ratelimit

import (
	"errors"

	"kith/actors/policy"
)

// The token bucket of each user.
var (
	keyRequestsPerMinute = policy.NewInt("key_requests_per_minute", 6000, policy.Setting[int]{Unit: "requests", Min: 0, Max: 6_000_000,
		Profiles: map[string]int{"dev": 0, "bench": 0},
		About:    "bounds the requests of one server key; 0: no limit. 6,000: a hundred a second, as in Easemob."})
	RequestsPerMinute = policy.NewInt("requests_per_minute", 1200, policy.Setting[int]{Unit: "requests", Min: 0, Max: 10_000_000,
		Profiles: map[string]int{"dev": 0, "bench": 0},
		About: "limits a user's commands, their searches and their other requests, each on its own; 0: no limit. 1,200, or 20 per second, are more than a person makes. " +
			"A request that reads or writes a lot counts as several requests, as described in gateway/ratelimit."})
	RequestBurst = policy.NewInt("request_burst", 120, policy.Setting[int]{Unit: "requests", Min: 0, Max: 1_000_000,
		Profiles: map[string]int{"dev": 0, "bench": 0},
		About:    "is how many requests a user may make at once. 120: when a client starts, it requests everything that it shows.",
		Check:    checkBurst})
	lookupsPerMinute = policy.NewInt("name_lookups_per_minute", 30, policy.Setting[int]{Unit: "requests", Min: 0, Max: 100_000,
		Profiles: map[string]int{"bench": 0},
		About: "bounds how often a user finds out whether somebody has a username, after three times as many at once; 0: no limit. " +
			"30: enough to type into a search, and slow for whoever wants a list of everybody."})
)

func checkBurst(p *policy.Policy, burst int) error {
	if burst == 0 && RequestsPerMinute.Of(p) > 0 {
		return errors.New("request_burst is 0; with requests_per_minute set it must be at least 1")
	}
	return nil
}
