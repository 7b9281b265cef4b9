package access

import (
	"net/http"
	"time"
)

// sessionCookie and the node's suffix are the name of a session's cookie.
const sessionCookie = "ticketing-"

// cookieName adds the prefix with which browsers keep other hosts from setting a cookie. That needs TLS.
func (a *Access) cookieName(name string) string {
	if a.config.TLS {
		return "__Host-" + name
	}
	return name
}

func (a *Access) setCookie(w http.ResponseWriter, name, value string, lifetime time.Duration) {
	http.SetCookie(w, &http.Cookie{
		Name: name, Value: value, Path: "/", MaxAge: int(lifetime / time.Second),
		HttpOnly: true, SameSite: http.SameSiteStrictMode, Secure: a.config.TLS,
	})
}

func (a *Access) deleteCookie(w http.ResponseWriter, name string) {
	a.setCookie(w, name, "", -time.Second)
}
