package loadtest

import "math"

// An addressSpan is the part of a list of addresses that a worker's idle users connect to. An address at either end can be
// shared with another worker. For example, {0.5, 2} puts a third of the users at the first address.
type addressSpan struct {
	From float64
	To   float64
}

// spanOf gives a sender all addresses. It divides them among the other workers, so that few pings wake each one.
func spanOf(worker, senders, workers, addresses int) addressSpan {
	if worker < senders {
		return addressSpan{0, float64(addresses)}
	}
	edge := func(i int) float64 { return float64((i-senders)*addresses) / float64(workers-senders) }
	return addressSpan{edge(worker), edge(worker + 1)}
}

// addressOf returns the index of the nth user's address. Steps of the golden ratio spread any run of users evenly.
func (s addressSpan) addressOf(n int) int {
	_, fraction := math.Modf(float64(n) * math.Phi)
	return int(s.From + fraction*(s.To-s.From))
}
