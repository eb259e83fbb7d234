package loadtest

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

// rows adds the lines for people.
func (r *NearbyReport) rows(row func(name, format string, args ...any)) {
	find := func(name string, f FindReport) {
		row(name, "%.0f µs of CPU for %.1f people, after %.2f ms (median), %.2f ms (99 %%)", f.CPU, f.People, f.P50Ms, f.P99Ms)
	}
	row("shown", "%.0f µs of CPU a person, with their consent", r.CPUPerShow)
	find("list among few", r.FindAmongFew)
	find("list in a city", r.FindInCities)
	find("list in the stadium", r.FindInStadium)
	row("times that among few", "%.2f in a city, %.2f in the stadium (goal: %v)", r.FindInCities.CPU/r.FindAmongFew.CPU, r.FindInStadium.CPU/r.FindAmongFew.CPU, findGoal)
	row("moves", "%d, each found in its new area after its tick", r.Moves)
	row("move that changes nothing", "%.0f µs of CPU", r.CPUPerIdleMove)
	row("move to another area", "%.0f µs of CPU, and %.0f µs at its tick", r.CPUPerMove, r.CPUPerTick)
	row("times the one that does not", "%.2f (goal: %v)", (r.CPUPerMove+r.CPUPerTick)/r.CPUPerIdleMove, moveGoal)
}
