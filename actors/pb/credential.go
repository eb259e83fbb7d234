package pb

// FindCredential returns the first credential of a kind that has a name ("": any), or nil.
func FindCredential(all []*Credential, way Credential_Method, name string) *Credential {
	for _, c := range all {
		if c.Method == way && (name == "" || c.Name == name) {
			return c
		}
	}
	return nil
}

// Leads reports whether the name of such a credential is an entity that leads to its user.
func (w Credential_Method) Leads() bool {
	return w == Credential_MAIL || w == Credential_PHONE || w == Credential_PROVIDER || w == Credential_OTHER_DEVICE
}
