package fakepayment

import (
	_ "embed"
	"fmt"
	"html/template"
	"net/http"
	"net/url"
	"strings"
)

// TestCard is the only card number that the checkout page accepts.
const TestCard = "4242424242424242"

//go:embed page.html
var pageSource string

var pageTemplate = template.Must(template.New("page").Parse(pageSource))

// A page is the data of page.html.
type page struct {
	Title, Price, Interval, ReturnURL      string
	Open, CanSave, HasCard, Declined, Paid bool
}

// Pay submits the test card on a checkout page, and saves it if the page offers to.
func Pay(pageURL string) error {
	res, err := client.PostForm(pageURL, url.Values{"card": {TestCard}, "save": {"on"}})
	if err != nil {
		return err
	}
	defer res.Body.Close()
	if res.StatusCode != http.StatusSeeOther {
		return fmt.Errorf("pay: %s", res.Status)
	}
	return nil
}

func (s *Server) servePage(w http.ResponseWriter, r *http.Request) {
	if err := r.ParseForm(); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	p := s.visit(r)
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	switch {
	case p.Paid:
		http.Redirect(w, r, p.ReturnURL, http.StatusSeeOther)
		return
	case p.Declined:
		w.WriteHeader(http.StatusPaymentRequired)
	case !p.Open:
		w.WriteHeader(http.StatusGone)
	}
	_ = pageTemplate.Execute(w, p) // The browser may be gone.
}

// visit processes the submitted card, if any, and returns the page to show.
func (s *Server) visit(r *http.Request) page {
	s.mu.Lock()
	defer s.mu.Unlock()
	c := s.sessions[r.PathValue("id")]
	if c == nil || c.status != "open" || c.customer != "" && s.customers[c.customer] == nil {
		return page{}
	}
	buyer := s.customers[c.customer]
	p := page{
		Title: c.title, Price: formatAmount(c.amount, c.currency), Interval: c.interval, ReturnURL: c.returnURL,
		Open: true, CanSave: buyer != nil && c.interval == "", HasCard: buyer != nil && buyer.hasCard,
	}
	if r.Method != http.MethodPost {
		return p
	}
	p.Paid = strings.ReplaceAll(r.Form.Get("card"), " ", "") == TestCard || p.HasCard && r.Form.Has("saved")
	p.Declined = !p.Paid
	if p.Declined {
		return p
	}
	if p.CanSave && r.Form.Has("save") {
		buyer.hasCard = true
	}
	s.complete(c)
	return p
}

func (s *Server) complete(c *session) {
	c.status = "complete"
	switch {
	case c.interval != "":
		if c.customer == "" {
			c.customer = s.addCustomer(c.account)
		}
		c.startPeriod(s.Now(), true)
		s.emit(c, "customer.subscription.created", c.subscriptionJSON())
	case c.manualCapture:
		c.paymentStatus = "requires_capture"
	default:
		c.paymentStatus = "succeeded"
		c.charges = []*charge{{id: c.id}}
	}
	s.emit(c, "checkout.session.completed", c.sessionJSON())
}
