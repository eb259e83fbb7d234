package inprocess

import "kith/loadtest/result"

// The goals of people nearby. Ratios within one run say more than times do on a shared machine.
const (
	// findGoal is the most that a list among many people should cost, in lists among FewSharers.
	findGoal = 1.5
	// moveGoal is the most that a move with its tick should cost, in moves that change nothing.
	moveGoal = 6
)

// A NearbyReport is the result of a load of people nearby. Each list and each move was checked: any fault ends the
// load. CPU times are those of the whole process, in µs.
type NearbyReport struct {
	CPUPerShow float64 `json:"server_cpu_us_per_show"` // of a new user, with their consent

	FindAmongFew  FindReport `json:"find_among_few"`
	FindInCities  FindReport `json:"find_in_cities"`
	FindInStadium FindReport `json:"find_in_stadium"`

	Moves          int     `json:"moves"`
	CPUPerIdleMove float64 `json:"server_cpu_us_per_idle_move"` // that changes nothing
	CPUPerMove     float64 `json:"server_cpu_us_per_move"`      // without its tick
	CPUPerTick     float64 `json:"server_cpu_us_per_tick"`      // with the work of the districts
}

// A FindReport is about first pages of people nearby.
type FindReport struct {
	People float64 `json:"people"` // in a page, on average
	CPU    float64 `json:"server_cpu_us"`
	P50Ms  float64 `json:"p50_ms"`
	P99Ms  float64 `json:"p99_ms"`
}

// Checked implements loadtest.Details.
func (*NearbyReport) Checked() string {
	return "Each list is right, and each move was found in its new area after its tick."
}

// Figures implements loadtest.Details.
func (r *NearbyReport) Figures(all *result.Figures) {
	find := func(name, row string, f FindReport) {
		PageReport{CPU: f.CPU, P50Ms: f.P50Ms, P99Ms: f.P99Ms}.costs(all, name, row)
		all.Row(row, result.Fact(name+"_people", "people", f.People, result.Things))
	}
	all.Row("shown, with consent", result.CPU("cpu_per_show", "CPU per person", r.CPUPerShow).AsHeadline("CPU to show a person"))
	find("few", "list among few", r.FindAmongFew)
	find("city", "list in a city", r.FindInCities)
	find("stadium", "list in the stadium", r.FindInStadium)
	all.Row("times that among few", result.Ratio("city_to_few", "in a city", r.FindInCities.CPU, r.FindAmongFew.CPU).WithGoal(findGoal).AsHeadline("a city against few"),
		result.Ratio("stadium_to_few", "in the stadium", r.FindInStadium.CPU, r.FindAmongFew.CPU).WithGoal(findGoal).AsHeadline("the stadium against few"))
	all.Row("moves", result.Count("moves", "", r.Moves))
	all.Row("move that changes nothing", result.CPU("cpu_per_idle_move", "CPU", r.CPUPerIdleMove))
	all.Row("move to another area", result.CPU("cpu_per_move", "CPU", r.CPUPerMove), result.CPU("cpu_per_tick", "at its tick", r.CPUPerTick))
	all.Row("times the one that does not", result.Ratio("move_to_idle", "", r.CPUPerMove+r.CPUPerTick, r.CPUPerIdleMove).WithGoal(moveGoal))
}
