// The form of a sighting. Unless a time is typed, it is when a button was first pressed, however late the form is sent.
import "./point.js";
import { stampTime } from "./typed.js";

const form = document.querySelector("#sighting");
form.addEventListener("submit", () => form.elements[":seen_at"].value || stampTime(form.elements.seen_at));
