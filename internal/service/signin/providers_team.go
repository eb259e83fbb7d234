package signin

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/internal/legal/processors"
)

const (
	// defaultSessionAge locks a former member out within a day, and outlasts an outage of three quarters of that.
	defaultSessionAge = 24 * time.Hour
	// minSessionAge and maxSessionAge limit max_session_age. Ages of seconds are useful only for trying it out.
	minSessionAge, maxSessionAge = 5 * time.Second, 365 * 24 * time.Hour
	// maxProviderTokenBytes limits a stored refresh token. Microsoft's have about 2 KB.
	maxProviderTokenBytes = 8 << 10
	// maxClaimedNameBytes limits each part of a name before the profile's own limits apply.
	maxClaimedNameBytes = 1 << 10
	// defaultSecondFactor is RFC 8176's claim for multiple-factor authentication.
	defaultSecondFactor = "amr=mfa"
)

var (
	claimRule = regexp.MustCompile(`^[^=\s]+=\S(.*\S)?$`)
	scopeName = regexp.MustCompile(`^[!#-\[\]-~]+$`) // RFC 6749, section 3.3
)

// IsTeam reports whether the provider has any setting for a team. Kith asks other providers only who the user is.
func (p Provider) IsTeam() bool {
	return p.hasRules() || p.MaxSessionAge != 0 || len(slices.Concat(p.SecondFactorClaims, p.Scopes, slices.Concat(p.Roles.byRole()...))) > 0
}

// Use returns the provider's entry in the register of processors.
func (p Provider) Use() *processors.Use {
	if p.IsTeam() {
		return processors.TeamSignIn
	}
	return processors.SignIn
}

// hasRules reports whether the provider admits only some of its users. Only then does it replace an invitation, and link
// accounts by email.
func (p Provider) hasRules() bool { return len(p.AllowedDomains)+len(p.RequiredClaims) > 0 }

// maxAgeSeconds returns the maximum session age, or 0 if it is unlimited.
func (p Provider) maxAgeSeconds() uint32 {
	if !p.IsTeam() || p.MaxSessionAge == policy.Unlimited {
		return 0
	}
	return uint32(cmp.Or(p.MaxSessionAge, defaultSessionAge) / time.Second)
}

// byRole returns the rules, indexed by pb.StaffMember_Role.
func (r ProviderRoles) byRole() [][]string {
	return [][]string{
		pb.StaffMember_SUPPORT:   r.Support,
		pb.StaffMember_MODERATOR: r.Moderator,
		pb.StaffMember_PRIVACY:   r.Privacy,
		pb.StaffMember_AUDITOR:   r.Auditor,
		pb.StaffMember_ADMIN:     r.Admin,
	}
}

func (p Provider) validateTeam(prefix string, must func(ok bool, key, be string)) {
	checkRules := func(key string, rules []string) {
		for _, rule := range rules {
			must(claimRule.MatchString(rule), prefix+key, `claims with their values, for example "groups=chat"`)
		}
	}
	for _, domain := range p.AllowedDomains {
		must(normalizeDomain(domain) != "", prefix+"allowed_domains", `domain names without @ or *, for example "example.com"`)
	}
	checkRules("required_claims", p.RequiredClaims)
	checkRules("second_factor_claims", p.SecondFactorClaims)
	for role, rules := range p.Roles.byRole() {
		checkRules("roles."+strings.ToLower(pb.StaffMember_Role(role).String()), rules)
	}
	for _, scope := range p.Scopes {
		must(scopeName.MatchString(scope), prefix+"scopes", `scope names without spaces, for example "groups"`)
	}
	age := cmp.Or(p.MaxSessionAge, defaultSessionAge)
	must(age == policy.Unlimited || age >= minSessionAge && age <= maxSessionAge, prefix+"max_session_age", `from 5s to 365d, or "unlimited"`)
}

// normalizeDomain returns a domain as it appears in a normalized email address, or "" if it is invalid.
func normalizeDomain(domain string) string {
	address, ok := normalizeEmail("a@" + domain)
	if !ok {
		return ""
	}
	return address[len("a@"):]
}

func sessionAges(providers map[string]*provider) *pb.SessionAges {
	ages := &pb.SessionAges{}
	for _, p := range providers {
		if seconds := p.maxAgeSeconds(); seconds != 0 {
			ages.Providers = append(ages.Providers, &pb.SessionAges_Provider{Title: p.Title, MaxAgeSeconds: seconds})
		}
	}
	slices.SortFunc(ages.Providers, func(a, b *pb.SessionAges_Provider) int { return cmp.Compare(a.MaxAgeSeconds, b.MaxAgeSeconds) })
	return ages
}

// authRequest returns the scopes and additional parameters of an authorization request. Providers differ in how a client
// asks for a refresh token.
func (p *provider) authRequest() (scopes []string, options []oauth2.AuthCodeOption) {
	if !p.IsTeam() {
		return []string{oidc.ScopeOpenID}, nil
	}
	scopes = append([]string{oidc.ScopeOpenID, "email", "profile"}, p.Scopes...)
	var supported struct {
		Scopes []string `json:"scopes_supported"`
	}
	consent := oauth2.SetAuthURLParam("prompt", "consent") // OpenID Connect Core, section 11
	switch {
	case p.maxAgeSeconds() == 0:
		return scopes, nil
	case p.Issuer == googleIssuer:
		return scopes, []oauth2.AuthCodeOption{oauth2.AccessTypeOffline, consent}
	case strings.HasPrefix(hostOf(p.Issuer), "login.microsoftonline."): // A prompt fails if only admins may consent.
		return append(scopes, oidc.ScopeOfflineAccess), nil
	case p.found.Load().Claims(&supported) == nil && slices.Contains(supported.Scopes, oidc.ScopeOfflineAccess):
		return append(scopes, oidc.ScopeOfflineAccess), []oauth2.AuthCodeOption{consent}
	}
	return scopes, nil
}

// applyRules returns what the claims say about a user, or an error if the provider's rules do not admit them.
func (p *provider) applyRules(all claimSet, now time.Time) (*pb.ProviderAssertion, error) {
	address, verified := all.email(p.Issuer)
	inDomain := func(domain string) bool { return strings.HasSuffix(address, "@"+normalizeDomain(domain)) }
	byDomain := len(p.AllowedDomains) > 0
	switch {
	case !all.hasEach(p.RequiredClaims), byDomain && address != "" && !slices.ContainsFunc(p.AllowedDomains, inDomain):
		return nil, errProviderAccountNotAllowed.With(p.Title)
	case byDomain && !verified:
		return nil, errProviderEmailUnverified.With(p.Title)
	}
	said := &pb.ProviderAssertion{
		Provider:      p.id,
		At:            now.UnixMilli(),
		MaxAgeSeconds: p.maxAgeSeconds(),
		HasRules:      p.hasRules(),
		SecondFactor:  slices.ContainsFunc(p.SecondFactorClaims, all.has) || len(p.SecondFactorClaims) == 0 && all.has(defaultSecondFactor),
	}
	for role, rules := range p.Roles.byRole() {
		if slices.ContainsFunc(rules, all.has) {
			said.Roles = append(said.Roles, pb.StaffMember_Role(role))
		}
	}
	return said, nil
}

// admitTeamMember completes a sign-in attempt with the claims of a team's provider.
func (rq *request) admitTeamMember(in *signInAttempt, p *provider, all claimSet, tokens *oauth2.Token) error {
	said, err := p.applyRules(all, rq.Node.Now())
	if err != nil {
		return err
	}
	if said.MaxAgeSeconds != 0 {
		said.RefreshToken = rq.sealProviderToken(tokens.RefreshToken)
	}
	if first, last := all.names(); max(len(first), len(last)) <= maxClaimedNameBytes {
		said.FirstName, said.LastName = first, last
	}
	if address, verified := all.email(p.Issuer); address != "" && p.hasRules() {
		in.claimedMail = rq.sealed("mail address", address)
		if verified {
			said.MailName = in.claimedMail
		}
	}
	in.first.Assertion = said
	in.admitted = p.hasRules()
	return nil
}

// sealProviderToken encrypts a provider's refresh token. It returns "" if the token is empty or too long.
func (t *tenant) sealProviderToken(token string) string {
	if token == "" || len(token) > maxProviderTokenBytes {
		return ""
	}
	return t.providerTokens.seal(&pb.Ticket{Notes: []string{token}})
}

// findByProviderEmail returns the user to whom a new external account must be linked, or "" if there is none.
func (rq *request) findByProviderEmail(in signInAttempt) (userID string, err error) {
	if in.claimedMail == "" {
		return "", nil
	}
	external := in.first.Credential
	at, err := rq.lookUp(&pb.Credential{Method: pb.Credential_MAIL, Name: in.claimedMail})
	isOtherSubject := func(c *pb.Credential) bool {
		return c.Method == pb.Credential_PROVIDER && c.Label == external.Label && c.Name != external.Name
	}
	switch {
	case err != nil || at.user == "":
		return "", cmp.Or(err, at.barred)
	case in.first.Assertion.MailName == "":
		return "", errProviderEmailUnverified.With(external.Label)
	case slices.ContainsFunc(at.Credentials, isOtherSubject): // The address may have passed to a new colleague.
		return "", errProviderEmailInUse.With(external.Label)
	}
	return at.user, nil
}

// importName gives a profile without a name the one from a team's provider. said may be nil. If that fails, as it does
// for a name that the server does not allow, the user or the backend sets one.
func (rq *request) importName(userID string, said *pb.ProviderAssertion) {
	if said.GetFirstName() == "" {
		return
	}
	switch at, err := rq.loadAccount(userID); {
	case err != nil || at.HasName:
	case entity.UsersMay(rq.Policy, pb.Op_CHANGE_PROFILES):
		req := &pb.ChangeProfileRequest{FirstName: &said.FirstName, LastName: &said.LastName}
		_, _ = call[*pb.ChangeProfileResponse](rq, rq.as(userID), req) // The sign-in has succeeded either way.
	default: // Only the tenant sets names, and the provider is the tenant's.
		req := &pb.CreateUserRequest{UserId: userID, FirstName: &said.FirstName, LastName: &said.LastName}
		_, _ = call[*pb.CreateUserResponse](rq, rq.as(""), req) // The sign-in has succeeded either way.
	}
}
