mod page;
mod playing;
mod site;
mod steps;
mod worker;
