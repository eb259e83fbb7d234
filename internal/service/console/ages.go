package console

import (
	"strings"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
	"kith/internal/monitor"
)

// An age holds a user's age status and any reports that the user is underage.
type age struct {
	Band        string      `json:"band"`
	Checked     bool        `json:"checked"`
	FrozenUntil time.Time   `json:"frozen_until,omitzero"`
	Doubted     bool        `json:"doubted"`
	Reports     []ageReport `json:"reports"`
}

type ageReport struct {
	By     string    `json:"by"`
	At     time.Time `json:"at"`
	Reason string    `json:"reason"`
	Close  bool      `json:"close"`
}

// age returns nil if the tenant does not ask for ages.
func (t tenant) age(id string) (*age, error) {
	if !t.asksAge() {
		return nil, nil
	}
	reply, err := t.call("", &pb.AgeReportsRequest{UserId: id})
	if err != nil {
		return nil, err
	}
	said := reply.(*pb.AgeReportsResponse)
	a := &age{Band: strings.ToLower(said.Band.String()), Checked: said.Checked, Doubted: said.Pending, FrozenUntil: timeFromMillis(said.FrozenUntil), Reports: []ageReport{}}
	for _, r := range said.Reports {
		a.Reports = append(a.Reports, ageReport{r.UserId, timeFromMillis(r.At), r.Reason, r.Close})
	}
	return a, nil
}

func (t tenant) asksAge() bool { return user.AskAge.Of(t.policy) }

// reportedUser is a user who was reported as underage.
type reportedUser struct {
	ID      string    `json:"id"`
	Since   time.Time `json:"since"`
	Reports uint32    `json:"reports"`
	Frozen  bool      `json:"frozen"`
}

// reportedUsers lists the users who were reported as underage.
func (c *Console) reportedUsers(operator string, req listRequest) (page[reportedUser], error) {
	p := page[reportedUser]{Items: []reportedUser{}}
	t, err := c.tenant(operator, req.tenantRequest)
	if err == nil {
		err = t.auditView("report.list", "", "")
	}
	if err != nil {
		return p, err
	}
	reply, err := t.call("", &pb.ListAgeReportedRequest{Cursor: entity.Cursor(req.After), Limit: pageSize})
	if err != nil {
		return p, err
	}
	list := reply.(*pb.ListAgeReportedResponse)
	for _, d := range list.People {
		p.Items = append(p.Items, reportedUser{d.UserId, timeFromMillis(d.Since), d.Reports, d.Frozen})
		if list.Cursor != "" {
			p.Next = entity.UserNumber(t.number, d.UserId)
		}
	}
	return p, nil
}

// ageNotices returns a notice if underage reports await review. The notice identifies no user, so it needs
// no audit record.
func (t tenant) ageNotices() []monitor.Notice {
	if !t.asksAge() {
		return nil
	}
	n := monitor.Notice{What: "A user in " + t.name + " may be underage", Why: "Review the reports and verify the user's age.", Page: "ages", Tenant: t.name}
	switch reply, err := t.call("", &pb.ListAgeReportedRequest{Limit: 1}); {
	case err != nil:
		n.What, n.Why = "Age reports in "+t.name+" cannot be read", err.Error()
	case len(reply.(*pb.ListAgeReportedResponse).People) == 0:
		return nil
	}
	return []monitor.Notice{n}
}

type correctAgeRequest struct {
	userRequest
	BirthDate string `json:"birth_date"`
	Country   string `json:"country"`
	Erase     bool   `json:"erase"` // erase the user if underage
}

func (c *Console) correctAge(operator string, req correctAgeRequest) (none, error) {
	what := "correct an age"
	if req.Erase {
		what = "erase an underage user"
	}
	return c.act(operator, req.userRequest, what, "", &pb.CorrectAgeRequest{UserId: req.User, BirthDate: req.BirthDate, Country: req.Country, Erase: req.Erase})
}

func (c *Console) dismissReports(operator string, req userRequest) (none, error) {
	return c.act(operator, req, "dismiss age reports", "", &pb.DismissAgeReportsRequest{UserId: req.User})
}
