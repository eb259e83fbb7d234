package fakepayment

import (
	"crypto/rand"
	"encoding/json"
	"maps"
	"net/http"
	"strconv"
	"strings"
)

// An object is a JSON object of Stripe's API.
type object = map[string]any

type reply struct {
	status int
	body   object
}

// A savedReply answers retries that have the same idempotency key.
type savedReply struct {
	request string
	reply   reply
}

// A handler serves an API request while Server.mu is held.
type handler func(r *http.Request) reply

func ok(body object) reply { return reply{http.StatusOK, body} }

func failure(status int, code string) reply { return failureWith(status, code, code) }

func failureWith(status int, code, message string) reply {
	return reply{status, object{"error": object{"type": "invalid_request_error", "code": code, "message": message}}}
}

func (s *Server) mountAPI() {
	for pattern, h := range map[string]handler{
		"POST /v1/checkout/sessions":             s.createSession,
		"GET /v1/checkout/sessions/{id}":         s.withSession("cs_", getSession),
		"POST /v1/checkout/sessions/{id}/expire": s.withSession("cs_", s.expireSession),
		"POST /v1/payment_intents/{id}/capture":  s.withSession("pi_", settlePayment),
		"POST /v1/payment_intents/{id}/cancel":   s.withSession("pi_", settlePayment),
		"GET /v1/subscriptions/{id}":             s.withSession("sub_", getSubscription),
		"POST /v1/subscriptions/{id}":            s.withSession("sub_", s.updateSubscription),
		"DELETE /v1/subscriptions/{id}":          s.withSession("sub_", s.cancelSubscription),
		"POST /v1/payment_intents/{id}":          s.withSession("pi_", updatePayment),
		"GET /v1/checkout/sessions":              s.listSessions,
		"GET /v1/subscriptions":                  s.listSubscriptions,
		"GET /v1/invoices":                       s.listInvoices,
		"GET /v1/invoice_payments":               s.listInvoicePayments,
		"GET /v1/disputes":                       s.listDisputes,
		"GET /v1/disputes/{id}":                  s.getDispute,
		"GET /v1/refunds":                        s.listRefunds,
		"POST /v1/refunds":                       s.createRefund,
		"POST /v1/customers":                     s.createCustomer,
		"DELETE /v1/customers/{id}":              s.deleteCustomer,
	} {
		s.mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			res := s.serveAPI(r, h)
			w.Header().Set("Content-Type", "application/json")
			w.WriteHeader(res.status)
			_ = json.NewEncoder(w).Encode(res.body) // The client may be gone.
		})
	}
}

func (s *Server) serveAPI(r *http.Request, h handler) reply {
	if !strings.HasPrefix(accountOf(r), "sk_test_") {
		return failure(http.StatusUnauthorized, "api_key_expired")
	}
	if r.ParseForm() != nil {
		return failure(http.StatusBadRequest, "parameter_unknown")
	}
	s.mu.Lock()
	intercept := s.intercept
	s.mu.Unlock()
	fault := NoFault
	if intercept != nil {
		fault = intercept(r)
	}
	switch fault {
	case Throttle:
		return failure(http.StatusTooManyRequests, "rate_limit")
	case Forbid:
		return failureWith(http.StatusForbidden, "", "The key lacks a permission for this endpoint.")
	case EmptyPage:
		return ok(object{"object": "list", "url": r.URL.Path, "has_more": true, "data": []object{}})
	case NoFault, LoseResponse:
		if res := s.runOnce(r, h); fault == NoFault {
			return res
		}
	}
	return failure(http.StatusServiceUnavailable, "unavailable")
}

// runOnce calls h, unless a request with the same idempotency key has succeeded.
func (s *Server) runOnce(r *http.Request, h handler) reply {
	s.mu.Lock()
	defer s.mu.Unlock()
	key := r.Header.Get("Idempotency-Key")
	if key == "" {
		return h(r)
	}
	key = accountOf(r) + " " + key
	request := r.URL.Path + "?" + r.Form.Encode()
	if saved, found := s.replies[key]; found {
		if saved.request != request {
			return failure(http.StatusBadRequest, "idempotency_error")
		}
		return saved.reply
	}
	res := h(r)
	if res.status == http.StatusOK {
		s.replies[key] = savedReply{request, res}
	}
	return res
}

func accountOf(r *http.Request) string {
	return strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")
}

// withSession passes h the session of the object whose ID is in the path.
func (s *Server) withSession(prefix string, h func(*http.Request, *session) reply) handler {
	return func(r *http.Request) reply {
		c := s.sessions[strings.TrimPrefix(r.PathValue("id"), prefix)]
		if c == nil || c.account != accountOf(r) {
			return failure(http.StatusNotFound, "resource_missing")
		}
		return h(r, c)
	}
}

func (s *Server) createSession(r *http.Request) reply {
	const price = "line_items[0][price_data]"
	id := rand.Text()
	get := r.Form.Get
	amount, err := strconv.ParseInt(get(price+"[unit_amount]"), 10, 64)
	switch {
	case get("managed_payments[enabled]") != "false" && r.Form.Has("payment_method_types[0]"): // The default of new accounts.
		return failureWith(http.StatusBadRequest, "", "Managed Payments is on for this account, and does not allow payment_method_types.")
	case err != nil || !isWhole(amount, get(price+"[currency]")):
		return failure(http.StatusBadRequest, "parameter_invalid_integer")
	case amount < max(1, minimums[get(price+"[currency]")]):
		return failure(http.StatusBadRequest, "amount_too_small")
	case get("customer") != "" && !s.hasCustomer(r, get("customer")):
		return failure(http.StatusBadRequest, "resource_missing")
	case len(s.sessions) >= maxObjects:
		return failure(http.StatusTooManyRequests, "rate_limit")
	}
	c := &session{
		id: id, account: accountOf(r), pageURL: "http://" + r.Host + "/pay/" + id, returnURL: get("success_url"),
		title: get(price + "[product_data][name]"), currency: get(price + "[currency]"), amount: amount,
		interval: get(price + "[recurring][interval]"), customer: get("customer"),
		manualCapture: get("payment_intent_data[capture_method]") == "manual", status: "open",
		number: len(s.sessions), created: s.Now(),
	}
	c.metadata = withMetadata(nil, r, "metadata[")
	c.paymentMetadata = withMetadata(nil, r, "payment_intent_data[metadata][")
	c.subscriptionMetadata = withMetadata(nil, r, "subscription_data[metadata][")
	s.sessions[id] = c
	return ok(c.sessionJSON())
}

// withMetadata returns a copy of old with the request's parameters that start with prefix. An empty value removes a key.
func withMetadata(old map[string]string, r *http.Request, prefix string) map[string]string {
	merged := map[string]string{}
	maps.Copy(merged, old)
	for name := range r.Form {
		if key, found := strings.CutPrefix(name, prefix); found {
			merged[strings.TrimSuffix(key, "]")] = r.Form.Get(name)
		}
	}
	maps.DeleteFunc(merged, func(_, value string) bool { return value == "" })
	return merged
}

func getSession(r *http.Request, c *session) reply {
	return ok(c.expandedJSON(r.Form.Get("expand[0]")))
}

// expandedJSON returns the session, with the objects on the path expand instead of their IDs.
func (c *session) expandedJSON(expand string) object {
	body := c.sessionJSON()
	if c.paymentStatus != "" && strings.HasPrefix(expand, "payment_intent") {
		intent := c.paymentJSON()
		if expand == "payment_intent.latest_charge" && len(c.charges) > 0 {
			intent["latest_charge"] = object{"id": "ch_" + c.id, "object": "charge", "amount_refunded": c.charges[0].refunded()}
		}
		body["payment_intent"] = intent
	}
	return body
}

func updatePayment(r *http.Request, c *session) reply {
	c.paymentMetadata = withMetadata(c.paymentMetadata, r, "metadata[")
	return ok(c.paymentJSON())
}

func (s *Server) expireSession(_ *http.Request, c *session) reply {
	if c.status != "open" {
		return failure(http.StatusBadRequest, "status_transition_invalid")
	}
	c.status = "expired"
	s.emit(c, "checkout.session.expired", c.sessionJSON())
	return ok(c.sessionJSON())
}

// settlePayment captures or cancels an authorization.
func settlePayment(r *http.Request, c *session) reply {
	if c.paymentStatus != "requires_capture" {
		return failure(http.StatusBadRequest, "payment_intent_unexpected_state")
	}
	c.paymentStatus = "canceled"
	if strings.HasSuffix(r.URL.Path, "/capture") {
		c.paymentStatus = "succeeded"
		c.charges = []*charge{{id: c.id}}
	}
	return ok(c.paymentJSON())
}

func getSubscription(_ *http.Request, c *session) reply { return ok(c.subscriptionJSON()) }

func (s *Server) updateSubscription(r *http.Request, c *session) reply {
	if !c.isSubscribed() {
		return failure(http.StatusBadRequest, "status_transition_invalid")
	}
	if r.Form.Has("cancel_at_period_end") {
		c.cancelAtPeriodEnd = r.Form.Get("cancel_at_period_end") == "true"
	}
	c.subscriptionMetadata = withMetadata(c.subscriptionMetadata, r, "metadata[")
	s.emit(c, "customer.subscription.updated", c.subscriptionJSON())
	return ok(c.subscriptionJSON())
}

// cancelSubscription refunds nothing. A canceled subscription can still be fetched, but not canceled again.
func (s *Server) cancelSubscription(_ *http.Request, c *session) reply {
	if !c.isSubscribed() {
		return failure(http.StatusNotFound, "resource_missing")
	}
	s.endSubscription(c)
	return ok(c.subscriptionJSON())
}

func (s *Server) createCustomer(r *http.Request) reply {
	if len(s.customers) >= maxObjects {
		return failure(http.StatusTooManyRequests, "rate_limit")
	}
	return ok(object{"id": s.addCustomer(accountOf(r)), "object": "customer"})
}

func (s *Server) deleteCustomer(r *http.Request) reply {
	id := r.PathValue("id")
	if !s.hasCustomer(r, id) {
		return failure(http.StatusNotFound, "resource_missing")
	}
	delete(s.customers, id)
	for _, c := range s.sessions {
		if c.customer == id && c.isSubscribed() {
			s.endSubscription(c)
		}
	}
	return ok(object{"id": id, "object": "customer", "deleted": true})
}

func (s *Server) hasCustomer(r *http.Request, id string) bool {
	return s.customers[id] != nil && s.customers[id].account == accountOf(r)
}

func (c *session) sessionJSON() object {
	o := object{
		"id": "cs_" + c.id, "object": "checkout.session", "status": c.status,
		"currency": c.currency, "amount_total": c.amount, "metadata": c.metadata, "created": c.created.Unix(),
	}
	if c.customer != "" {
		o["customer"] = c.customer
	}
	switch {
	case c.status == "open":
		o["url"] = c.pageURL
	case c.paymentStatus != "":
		o["payment_intent"] = "pi_" + c.id
	case c.subscriptionStatus != "":
		o["subscription"] = "sub_" + c.id
	}
	return o
}

func (c *session) paymentJSON() object {
	return object{
		"id": "pi_" + c.id, "object": "payment_intent", "status": c.paymentStatus, "currency": c.currency, "amount": c.amount,
		"metadata": c.paymentMetadata,
	}
}

func (c *session) subscriptionJSON() object {
	item := object{"current_period_end": c.periodEnd.Unix(), "price": object{"currency": c.currency, "unit_amount": c.amount}}
	return object{
		"id": "sub_" + c.id, "object": "subscription", "status": c.subscriptionStatus, "customer": c.customer,
		"cancel_at_period_end": c.cancelAtPeriodEnd, "metadata": c.subscriptionMetadata, "items": object{"data": []object{item}},
	}
}
