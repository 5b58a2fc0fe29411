#!/bin/sh
# Starts Chromium without the pages of its own address bar: it would load two for each window, which no test sees.
# Chromium heeds one list of features, the last: so they are added to that of Playwright.
for argument; do
  shift
  case $argument in
    --disable-features=*) argument=$argument,WebUIOmniboxPopup,WebUIOmniboxAimPopup,PreloadTopChromeWebUI ;;
  esac
  set -- "$@" "$argument"
done
exec /usr/bin/chromium "$@"
