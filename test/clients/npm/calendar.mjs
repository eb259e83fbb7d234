// Prints the events of the calendar at an address, as ical.js reads them.

import ICAL from 'ical.js';

const calendar = new ICAL.Component(ICAL.parse(await (await fetch(process.argv[2])).text()));
for (const part of calendar.getAllSubcomponents('vevent')) {
  const e = new ICAL.Event(part);
  const start = e.startDate
    .toJSDate()
    .toLocaleString('sv', { timeZone: 'Europe/Berlin', dateStyle: 'short', timeStyle: 'short' });
  console.log([start, e.summary, e.location ?? '', part.getFirstPropertyValue('status'), e.description].join('|'));
}
