package apitypes

// ConnectionList is the answer to GET /connections.
type ConnectionList struct {
	Open  []Connection       `json:"open"`
	Total int                `json:"open_total"`
	Limit int                `json:"limit"`
	Ended []ClosedConnection `json:"closed"`
	Nodes []NodeConnections  `json:"nodes,omitempty"`
}

// Connection is a client's connection to a node.
type Connection struct {
	ID       string `json:"id"`
	Address  string `json:"address"`
	Client   string `json:"client"`       // the name that the client sent, else the name of its client token
	Token    string `json:"client_token"` // the name of its client token
	Subject  string `json:"subject"`
	TLS      bool   `json:"tls"`
	State    string `json:"state"`
	Age      int64  `json:"age_ms"`
	Received uint64 `json:"received"`
	Sent     uint64 `json:"sent"`
	Pending  int    `json:"pending"`
	Node     string `json:"node,omitempty"`
	HTTP     bool   `json:"http,omitempty"`
}

// ClosedConnection is a connection that has ended.
type ClosedConnection struct {
	Connection
	Reason string `json:"reason"`
	Ago    int64  `json:"ago_ms"`
	Lasted int64  `json:"duration_ms"`
	Error  string `json:"error,omitempty"`
}

// NodeConnections is one node's part of a ConnectionList.
type NodeConnections struct {
	ID    string `json:"id"`
	Error string `json:"error,omitempty"` // why its connections are unknown
	Open  int    `json:"open"`
	Limit int    `json:"limit"`
	// Clients counts the open connections of the clients that have the most.
	Clients map[string]int `json:"clients,omitempty"`
}
