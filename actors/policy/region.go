package policy

// A Transfer describes a data processor outside the server's region.
type Transfer struct {
	// Service is the English title of what the processor does, such as "Translation".
	Service string
	// Recipient, Region and Basis are the processor's name, its region and the legal basis of the transfer.
	Recipient, Region, Basis string
	// Purpose is the consent purpose under which the processor receives data, or "" if it needs none.
	Purpose string
}
