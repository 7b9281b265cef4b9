#!/bin/sh
# Names the crontabs that need the program, and stops the service before a removal.
# The argument is "remove" for Debian packages and 0 for RPM packages.
# An upgrade does neither.
set -eu

# runs_from_package fails if the service has another program, such as that of a bundle in /usr/local/bin.
runs_from_package() {
  systemctl show --property ExecStart ticketing | grep -q '/usr/bin/ticketing ' ||
    readlink "/proc/$(systemctl show --property MainPID --value ticketing)/exe" | grep -q '^/usr/bin/ticketing'
}

root=${DPKG_ROOT:-}
export LC_ALL=C # a crontab can have any bytes

# /usr/local/bin/ticketing is an installer's program, or a link that breaks with the package.
directory='(/usr)?/bin' has_other_program=no
if [ "$(readlink -f "$root/usr/local/bin/ticketing")" = "$(readlink -f "$root/usr/bin/ticketing" || echo none)" ]; then
  directory='(/usr|/usr/local)?/bin'
elif [ -x "$root/usr/local/bin/ticketing" ]; then
  has_other_program=yes
fi

# These are extended regular expressions. A bare "ticketing" counts only before "run", because it is also a user.
edge='[^[:alnum:]_./-]'
uses_program="(^|$edge)($directory/ticketing(\$|$edge)|ticketing.?[[:blank:]]+run[[:blank:]])"
# flag is a word with more than dashes. It may have quotes; \x27 is the single one.
flag='(-*([^-[:blank:]\x27"\\]|\\.|\x27[^\x27]*\x27|"[^"\\]*"))+-*'
# unwrap removes run from watched lines, up to the first "--" outside quotes. What follows that is a command by itself.
unwrap="/--timeout.*\\s--\\s/!s,(\\s)$directory/ticketing run \\S+ --watch-only(\\s+$flag)*\\s+--\\s,\\1,"
# move leads to the program that an installer has left.
move='s,(^|[^[:alnum:]_./-])(/usr)?/bin/ticketing($|[^[:alnum:]_./-]),\1/usr/local/bin/ticketing\3,g'

# count_uses prints how many lines of its input need the program.
count_uses() {
  grep -av '^[[:blank:]]*#' | grep -acE "$uses_program" || true
}

quoted() {
  printf "'%s'" "$(printf %s "$1" | sed "s/'/'\\\\''/g")"
}

# print_cure prints a command that applies a script of sed to a crontab. It installs nothing after an error, keeps the
# file's owner, mode and links, and creates no file where cron would read it.
print_cure() {
  case $1 in
    /var/spool/cron/*) get="crontab -u $(quoted "${1##*/}") -l" put="crontab -u $(quoted "${1##*/}") \"\$t\"" ;;
    *) get="cat $(quoted "$1")" put="cat \"\$t\" > $(quoted "$1")" ;;
  esac
  printf '    %s\n' "t=\$(mktemp) && $get > \"\$t\" && sed -Ei '$2' \"\$t\" && $put && rm \"\$t\""
}

# warn_of_crontab says what a crontab loses, and how its jobs can go on without the program.
warn_of_crontab() {
  uses=$(count_uses < "$root$1")
  [ "$uses" -gt 0 ] || return 0
  printf 'ticketing: WARNING: jobs in %s need /usr/bin/ticketing, and will no longer run\n' "$1"

  if [ $has_other_program = yes ]; then
    script=$move purpose="To use /usr/local/bin/ticketing instead"
  else
    script=$unwrap purpose="To run its watched jobs without Ticketing"
  fi
  left=$(sed -E "$script" "$root$1" | count_uses)
  if [ "$left" -lt "$uses" ]; then
    echo "  $purpose, run this as root:"
    print_cure "$1" "$script"
  fi
  if [ "$left" -gt 0 ]; then
    echo "  Lines that need your decision, because they are locked or handwritten, or have --timeout: $left"
    echo '  Install the package again, or delete everything from "ticketing run" up to "--". A locked job then runs on each machine.'
  fi
  [ "$script" = "$move" ] || needs_withdrawal=yes
}

warn_of_crontabs() {
  needs_withdrawal=no
  for file in "$root"/etc/crontab "$root"/etc/anacrontab "$root"/etc/cron.*/* \
    "$root"/var/spool/cron/* "$root"/var/spool/cron/crontabs/* "$root"/var/spool/cron/tabs/*; do
    if [ -f "$file" ] && [ -r "$file" ]; then
      warn_of_crontab "${file#"$root"}"
    fi
  done
  if [ $needs_withdrawal = yes ]; then
    echo 'ticketing: a server on another machine will report these jobs as late. Run "ticketing jobs forget KEY" there for each'
  fi
}

case $1 in
  remove | 0) ;;
  *) exit 0 ;;
esac
warn_of_crontabs >&2
if [ -d /run/systemd/system ] && runs_from_package; then
  # The timer is there if install.sh of a generated bundle has installed it.
  if [ -e /etc/systemd/system/ticketing-backup.timer ]; then
    systemctl disable --now --quiet ticketing-backup.timer
  fi
  systemctl disable --now --quiet ticketing
fi
