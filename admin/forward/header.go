package forward

import (
	"encoding/base64"
	"errors"
	"net/http"
	"net/url"
	"strings"

	"github.com/ticketing-io/ticketing/admin/access"
)

// The headers of forwarded requests and of answers.
const (
	headerPrefix  = "Ticketing-"             // prefix of all of them; dropped from requests from outside
	userHeader    = headerPrefix + "User"    // name of the user
	roleHeader    = headerPrefix + "Role"    // role of the user
	addressHeader = headerPrefix + "Address" // IP address of the client
	nodeHeader    = headerPrefix + "Node"    // in requests the forwarding node, in answers the answering one
)

// managesHeader has the namespaces that the user manages, if any. It only adds rights, so a node that doesn't know
// it grants too few. Base64 bounds its length better than escapes, which can triple it.
const managesHeader = headerPrefix + "Manages"

// identityHeader has the issuer and subject of an identity provider's user, for the audit log.
const identityHeader = headerPrefix + "Identity"

// maxWord is the limit for the user's name, role, address, node and identity in bytes.
const maxWord = 512

// forwarded are the headers that are forwarded from the original request. Credentials, cookies and
// the origin are not, because this node has already checked them.
var forwarded = []string{
	"Accept", "Accept-Language", "Content-Type", "If-None-Match", "User-Agent",
	"Connection", "Upgrade", "Sec-Websocket-Key", "Sec-Websocket-Version", "Sec-Websocket-Protocol", "Sec-Websocket-Extensions",
}

// forwardHeaders returns the headers of a forwarded request.
func forwardHeaders(h http.Header, who User) http.Header {
	out := make(http.Header, len(forwarded)+4)
	for _, name := range forwarded {
		if values := h[name]; len(values) > 0 {
			out[name] = values
		}
	}
	// Names may contain characters that are not allowed in headers.
	out.Set(userHeader, url.QueryEscape(who.Name))
	out.Set(roleHeader, url.QueryEscape(who.Role))
	out.Set(addressHeader, url.QueryEscape(who.Address))
	out.Set(nodeHeader, url.QueryEscape(who.Node))
	if who.Identity != "" {
		out.Set(identityHeader, url.QueryEscape(who.Identity))
	}
	if !who.Manages.IsZero() {
		list := strings.Join(who.Manages.Prefixes(), " ") + " "
		out.Set(managesHeader, base64.StdEncoding.EncodeToString([]byte(list)))
	}
	return out
}

var errNoUser = errors.New("forwarded request without a valid user")

// readWho reads the user from the headers of a forwarded request.
func readWho(h http.Header) (who User, err error) {
	for name, to := range map[string]*string{
		userHeader: &who.Name, roleHeader: &who.Role, addressHeader: &who.Address, nodeHeader: &who.Node,
	} {
		values := h[name]
		if len(values) != 1 || len(values[0]) > 3*maxWord { // escaped
			return User{}, errNoUser
		}
		if *to, err = url.QueryUnescape(values[0]); err != nil || len(*to) > maxWord {
			return User{}, errNoUser
		}
	}
	if who.Name == "" || who.Role == "" || who.Role == RoleNone || who.Node == "" {
		return User{}, errNoUser
	}
	who.Identity, err = url.QueryUnescape(h.Get(identityHeader))
	if err != nil || len(who.Identity) > maxWord {
		return User{}, errNoUser
	}
	who.Manages, err = readManages(h)
	if err != nil {
		return User{}, errNoUser
	}
	return who, nil
}

// readManages reads managesHeader. A space follows each prefix, because a prefix may be empty.
func readManages(h http.Header) (access.Manages, error) {
	values := h[managesHeader]
	if len(values) == 0 {
		return access.Manages{}, nil
	}
	data, err := base64.StdEncoding.DecodeString(values[0])
	list, complete := strings.CutSuffix(string(data), " ")
	if err != nil || !complete || len(values) > 1 {
		return access.Manages{}, errNoUser
	}
	return access.NewManages(strings.Split(list, " ")...)
}

// strip removes all Ticketing-* headers from a request.
func strip(r *http.Request) *http.Request {
	var found []string
	for name := range r.Header {
		if len(name) >= len(headerPrefix) && strings.EqualFold(name[:len(headerPrefix)], headerPrefix) {
			found = append(found, name)
		}
	}
	if len(found) == 0 {
		return r
	}
	r = r.WithContext(r.Context()) // shallow copy
	r.Header = r.Header.Clone()
	for _, name := range found {
		delete(r.Header, name)
	}
	return r
}
