package inprocess

import "kith.example/loadtest/result"

// The goals are ratios within one run, which are more stable on a shared machine than absolute times.
const (
	// findGoal is the target cost of a query at full scale, relative to a query among FewSharers users.
	findGoal = 1.5
	// moveGoal is the target cost of a move and its tick, relative to a no-op move.
	moveGoal = 6
)

// A NearbyReport holds the results of the nearby workload. CPU times are in µs and cover the whole
// process.
type NearbyReport struct {
	CPUPerShow float64 `json:"server_cpu_us_per_show"` // includes user creation and consent

	FindAmongFew  FindReport `json:"find_among_few"`
	FindInCities  FindReport `json:"find_in_cities"`
	FindInStadium FindReport `json:"find_in_stadium"`

	Moves          int     `json:"moves"`
	CPUPerIdleMove float64 `json:"server_cpu_us_per_idle_move"` // the cell is unchanged
	CPUPerMove     float64 `json:"server_cpu_us_per_move"`      // excludes the tick
	CPUPerTick     float64 `json:"server_cpu_us_per_tick"`      // includes district updates
}

// A FindReport holds the cost and latency of first-page nearby queries.
type FindReport struct {
	People float64 `json:"results"` // mean results per page
	CPU    float64 `json:"server_cpu_us"`
	P50Ms  float64 `json:"p50_ms"`
	P99Ms  float64 `json:"p99_ms"`
}

// Checked implements loadtest.Details.
func (*NearbyReport) Checked() string {
	return "Every query returned correct results, and every move was visible after its tick."
}

// Figures implements loadtest.Details.
func (r *NearbyReport) Figures(all *result.Figures) {
	find := func(name, row string, f FindReport) {
		PageReport{CPU: f.CPU, P50Ms: f.P50Ms, P99Ms: f.P99Ms}.costs(all, name, row)
		all.Row(row, result.Fact(name+"_people", "results", f.People, result.Things))
	}
	all.Row("opt-in with consent", result.CPU("cpu_per_show", "CPU per user", r.CPUPerShow).AsHeadline("CPU per opt-in"))
	find("few", "baseline query", r.FindAmongFew)
	find("city", "city query", r.FindInCities)
	find("stadium", "stadium query", r.FindInStadium)
	all.Row("CPU relative to baseline",
		result.Ratio("city_to_few", "city", r.FindInCities.CPU, r.FindAmongFew.CPU).WithGoal(findGoal).AsHeadline("city vs. baseline"),
		result.Ratio("stadium_to_few", "stadium", r.FindInStadium.CPU, r.FindAmongFew.CPU).WithGoal(findGoal).AsHeadline("stadium vs. baseline"))
	all.Row("moves", result.Count("moves", "", r.Moves))
	all.Row("no-op move", result.CPU("cpu_per_idle_move", "CPU", r.CPUPerIdleMove))
	all.Row("move to another area", result.CPU("cpu_per_move", "CPU", r.CPUPerMove), result.CPU("cpu_per_tick", "tick CPU", r.CPUPerTick))
	all.Row("CPU relative to no-op move", result.Ratio("move_to_idle", "", r.CPUPerMove+r.CPUPerTick, r.CPUPerIdleMove).WithGoal(moveGoal))
}
