package apitypes

// Usage is the answer to GET /usage.
type Usage struct {
	Locks   UsageSummary `json:"locks"` // grants and cooling keys
	Cooling int          `json:"cooling"`
	Waiters UsageSummary `json:"waiters"`
}

// UsageSummary has the largest parts of a total, the largest first.
type UsageSummary struct {
	Total    int         `json:"total"`
	Clients  []UsagePart `json:"clients"`
	Prefixes []UsagePart `json:"prefixes"`
}

// UsagePart is the use by one client or prefix.
type UsagePart struct {
	Name  string `json:"name"`
	Count int    `json:"count"`
}

// ReleasePreview is the answer to GET /release-preview.
type ReleasePreview struct {
	UsageSummary
	Cooling int `json:"cooling"` // selected cooldowns
	Renewed int `json:"renewed"` // grants whose holders are probably still working
	// Reserved is the number of reservations, which only a release with now ends.
	Reserved int `json:"reserved,omitempty"`
	// UpToToken is the highest selected token. Tokens only rise, so it excludes all later grants.
	UpToToken string `json:"up_to_token"`
	Excluded  int    `json:"excluded,omitempty"` // matching locks outside the user's namespaces
}

// ReleasedAll is the answer to POST /actions/release-all.
type ReleasedAll struct {
	Released  int   `json:"released"`
	Remaining int   `json:"remaining"`          // when the time was up; the same request continues
	Left      int64 `json:"left_ms,omitempty"`  // until the last lease of the remaining locks ends
	Excluded  int   `json:"excluded,omitempty"` // matching locks outside the user's namespaces
	Reserved  int   `json:"reserved,omitempty"` // matching reservations that stay, because now isn't set
	// ByClientToken is set if locks remain, and the selection relied on this leader's connections. A later request may
	// then miss locks that are still held, so only its Released proves that they are gone.
	ByClientToken bool `json:"by_client_token,omitempty"`
}
