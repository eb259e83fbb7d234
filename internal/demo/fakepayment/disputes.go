package fakepayment

import (
	"cmp"
	"net/http"
	"strconv"
)

// Dispute gives the dispute of each checkout's latest charge a status, and opens it if there is none. "needs_response"
// is a chargeback, and "warning_needs_response" an inquiry, which moves no money.
func (s *Server) Dispute(status string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range s.sessions {
		if len(c.charges) == 0 {
			continue
		}
		ch := c.charges[len(c.charges)-1]
		event := "charge.dispute.updated"
		if ch.disputeStatus == "" {
			event = "charge.dispute.created"
			ch.disputedAt = s.Now()
		}
		ch.disputeStatus = status
		s.emit(c, event, ch.disputeJSON())
	}
}

func (ch *charge) isChargedBack() bool {
	return ch.disputeStatus == "needs_response" || ch.disputeStatus == "under_review" || ch.disputeStatus == "lost"
}

func (ch *charge) disputeJSON() object {
	return object{
		"id": "dp_" + ch.id, "object": "dispute", "status": ch.disputeStatus, "created": ch.disputedAt.Unix(),
		"charge": "ch_" + ch.id, "payment_intent": "pi_" + ch.id,
	}
}

func (s *Server) disputesOf(r *http.Request) (all []object) {
	for _, c := range s.sessionsOf(r) {
		for _, ch := range c.charges {
			if ch.disputeStatus != "" {
				all = append(all, ch.disputeJSON())
			}
		}
	}
	return all
}

func (s *Server) getDispute(r *http.Request) reply {
	for _, dispute := range s.disputesOf(r) {
		if dispute["id"] == r.PathValue("id") {
			return ok(dispute)
		}
	}
	return failure(http.StatusNotFound, "resource_missing")
}

func (s *Server) listDisputes(r *http.Request) reply {
	since, err := strconv.ParseInt(cmp.Or(r.Form.Get("created[gte]"), "0"), 10, 64)
	if err != nil {
		return failure(http.StatusBadRequest, "parameter_invalid_integer")
	}
	return pageOf(r, s.disputesOf(r), func(o object) bool { return o["created"].(int64) >= since })
}

// listInvoicePayments finds the invoice of a subscription's payment. It includes the invoice only on request.
func (s *Server) listInvoicePayments(r *http.Request) reply {
	if r.Form.Get("payment[type]") != "payment_intent" {
		return failure(http.StatusBadRequest, "parameter_missing")
	}
	c, ch := s.findCharge(r, r.Form.Get("payment[payment_intent]"))
	if ch == nil || c.subscriptionStatus == "" {
		return pageOf(r, nil, nil)
	}
	paid := object{"id": "inpay_" + ch.id, "object": "invoice_payment", "invoice": "in_" + ch.id}
	if r.Form.Get("expand[0]") == "data.invoice" {
		parent := object{"type": "subscription_details", "subscription_details": object{"subscription": "sub_" + c.id}}
		paid["invoice"] = object{"id": "in_" + ch.id, "object": "invoice", "parent": parent}
	}
	return pageOf(r, []object{paid}, nil)
}
