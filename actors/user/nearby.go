package user

import "kith.example/actors/policy"

// NearbyEnabled turns on the nearby feature. The ages feature also reads it, because Nearby asks for an age.
var NearbyEnabled = policy.NewBool("nearby", false, policy.Setting[bool]{
	Profiles: map[string]bool{"kaliu": true, "chatters": true, "dev": true, "bench": true},
	About: "lets adults opt in to being visible to people nearby, who can then learn their approximate area. A user whose age is " +
		"unknown must first enter their date of birth."})
