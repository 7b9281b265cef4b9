// Command packaging builds a release: programs, Debian and RPM packages, a container image, the Node library,
// the notices, a bill of materials and checksums. Start reading at main.
package main
