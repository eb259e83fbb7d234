package fakepayment

import (
	"cmp"
	"net/http"
	"slices"
	"strconv"
	"strings"
)

// The default and the largest size of a page.
const defaultLimit, maxLimit = 10, 100

// pageOf returns one page of the objects that match, or of all objects if match is nil. all is sorted newest first.
func pageOf(r *http.Request, all []object, match func(object) bool) reply {
	limit, err := strconv.Atoi(cmp.Or(r.Form.Get("limit"), strconv.Itoa(defaultLimit)))
	if err != nil || limit < 1 || limit > maxLimit {
		return failure(http.StatusBadRequest, "parameter_invalid_integer")
	}
	if after := r.Form.Get("starting_after"); after != "" {
		i := slices.IndexFunc(all, func(o object) bool { return o["id"] == after })
		if i < 0 {
			return failure(http.StatusBadRequest, "resource_missing")
		}
		all = all[i+1:]
	}
	data := []object{}
	for _, o := range all {
		if match == nil || match(o) {
			data = append(data, o)
		}
	}
	return ok(object{"object": "list", "url": r.URL.Path, "has_more": len(data) > limit, "data": data[:min(limit, len(data))]})
}

// sessionsOf returns the sessions of the request's account, newest first.
func (s *Server) sessionsOf(r *http.Request) (own []*session) {
	for _, c := range s.sessions {
		if c.account == accountOf(r) {
			own = append(own, c)
		}
	}
	slices.SortFunc(own, func(a, b *session) int { return b.number - a.number })
	return own
}

func (s *Server) listSessions(r *http.Request) reply {
	since, err := strconv.ParseInt(cmp.Or(r.Form.Get("created[gte]"), "0"), 10, 64)
	if err != nil {
		return failure(http.StatusBadRequest, "parameter_invalid_integer")
	}
	expand, isOfItems := strings.CutPrefix(r.Form.Get("expand[0]"), "data.")
	if expand != "" && !isOfItems {
		return failure(http.StatusBadRequest, "parameter_unknown")
	}
	var all []object
	for _, c := range s.sessionsOf(r) {
		if id := cmp.Or(r.Form.Get("payment_intent"), r.Form.Get("subscription")); id == "" || id == "pi_"+c.id || id == "sub_"+c.id {
			all = append(all, c.expandedJSON(expand))
		}
	}
	status := r.Form.Get("status")
	return pageOf(r, all, func(o object) bool { return o["created"].(int64) >= since && (status == "" || o["status"] == status) })
}

// listSubscriptions omits canceled subscriptions unless the request has a status.
func (s *Server) listSubscriptions(r *http.Request) reply {
	var all []object
	for _, c := range s.sessionsOf(r) {
		if c.subscriptionStatus != "" {
			all = append(all, c.subscriptionJSON())
		}
	}
	status := r.Form.Get("status")
	return pageOf(r, all, func(o object) bool {
		return status == "all" || o["status"] == status || status == "" && o["status"] != "canceled"
	})
}

// listInvoices knows only paid invoices. It includes their payments only on request.
func (s *Server) listInvoices(r *http.Request) reply {
	var all []object
	for _, c := range s.sessionsOf(r) {
		if id := r.Form.Get("subscription"); c.subscriptionStatus == "" || id != "" && id != "sub_"+c.id {
			continue
		}
		for _, ch := range slices.Backward(c.charges) {
			line := object{"period": object{"start": ch.start.Unix(), "end": ch.end.Unix()}}
			invoice := object{"id": "in_" + ch.id, "object": "invoice", "status": "paid", "currency": c.currency, "lines": object{"data": []object{line}}}
			if r.Form.Get("expand[0]") == "data.payments" {
				paid := object{"status": "paid", "amount_paid": c.amount, "payment": object{"type": "payment_intent", "payment_intent": "pi_" + ch.id}}
				invoice["payments"] = object{"data": []object{paid}}
			}
			all = append(all, invoice)
		}
	}
	status := r.Form.Get("status")
	return pageOf(r, all, func(o object) bool { return status == "" || o["status"] == status })
}
