/** The delay between polls, in ms. Payments have no events, and are polled only while a sheet waits for them. */
export const paymentPollInterval = 700;
