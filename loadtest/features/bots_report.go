package features

import "kith.example/loadtest/result"

// A BotsReport holds the results of the bots workload.
type BotsReport struct {
	ManyGroups   BotsRound `json:"many_groups"` // one bot in many groups
	ManyBots     BotsRound `json:"many_bots"`   // many bots in one group
	LongPolls    int       `json:"long_polls"`  // waiting at the same time
	BytesPerPoll float64   `json:"bytes_per_long_poll"`
}

// A BotsRound compares the same messages with and without bots.
type BotsRound struct {
	Updates    int     `json:"updates"`
	Rate       float64 `json:"updates_per_second"`
	MessageCPU float64 `json:"server_cpu_us_per_message"` // without bots
	UpdateCPU  float64 `json:"server_cpu_us_per_update"`  // in addition to the message
}

// Checked implements loadtest.Details.
func (*BotsReport) Checked() string {
	return "Every bot received each message exactly once, in order per chat."
}

// Figures implements loadtest.Details.
func (r *BotsReport) Figures(all *result.Figures) {
	// Both rounds use this baseline. The single group's messages are rarer, so they share fewer fsyncs and
	// would make an update look cheaper.
	message := r.ManyGroups.MessageCPU
	round := func(name, row string, of BotsRound) {
		all.Row(row,
			result.Count("rate_"+name, "updates per second", int(of.Rate)),
			result.CPU("cpu_"+name, "CPU per update", of.UpdateCPU),
			result.Cost("ratio_"+name, "cost in messages", of.UpdateCPU/max(message, 1), result.Things).AsHeadline("update cost in messages: "+row))
	}
	all.Row("without bots", result.CPU("cpu_message", "CPU per message", message))
	round("many_groups", "one bot, many groups", r.ManyGroups)
	round("many_bots", "many bots, one group", r.ManyBots)
	all.Row("long polls",
		result.Count("long_polls", "waiting at once", r.LongPolls),
		result.Cost("bytes_per_poll", "memory per poll", r.BytesPerPoll, result.Bytes))
}
