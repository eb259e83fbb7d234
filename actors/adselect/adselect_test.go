package adselect

import "testing"

func TestSelect_Locations(t *testing.T) {
	campaigns := []Campaign{
		{Locations: []string{"GB"}},
		{Locations: []string{"leeds, GB"}},
		{ExcludedLocations: []string{"GB"}},
		{Locations: []string{"GB", "US"}, ExcludedLocations: []string{"Leeds, GB"}},
	}
	for _, c := range []struct {
		viewer Viewer
		want   [4]bool // by campaign
	}{
		{Viewer{Country: "GB", City: "Leeds"}, [4]bool{true, true, false, false}},
		{Viewer{Country: "GB", City: "York"}, [4]bool{true, false, false, true}},
		{Viewer{Country: "US", City: "Leeds"}, [4]bool{false, false, true, true}},
		{Viewer{Country: "GB"}, [4]bool{true, false, false, false}},
		{Viewer{}, [4]bool{}},
	} {
		for i, want := range c.want {
			if _, got := Select(campaigns[i:i+1], Channel{}, c.viewer, 0); got != want {
				t.Errorf("%+v matches %+v = %t, want %t", campaigns[i], c.viewer, got, want)
			}
		}
	}
}
